# The gate for each push, and the proof and the search each night.
name: CI

on:
  push:
  pull_request:
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:

permissions:
  contents: read

concurrency:
  group: ${{ github.event_name }}-${{ github.event.pull_request.number || github.sha }}
  cancel-in-progress: true

jobs:
  test:
    runs-on: ubuntu-24.04
    timeout-minutes: 360
    strategy:
      fail-fast: false
      matrix:
        run: ${{ fromJSON((github.event_name == 'push' || github.event_name == 'pull_request') && '["gate"]' || '["proof", "search"]') }}
    env:
      RUN: ${{ matrix.run }}
    steps:
      # The tests of the two compatibility promises build earlier releases from their commits.
      - uses: actions/checkout@fbc6f3992d24b796d5a048ff273f7fcc4a7b6c09 # v5.1.0
        with: { fetch-depth: 0, persist-credentials: false }
      - uses: actions/setup-node@a0853c24544627f65ddf259abe73b1d18a591444 # v5.0.0
        with: { node-version: 26, cache: npm }
      - uses: actions/setup-go@924ae3a1cded613372ab5595356fb5720e22ba16 # v6.5.0
        with: { go-version-file: packaging/etcd/go.mod, cache: false }
      - name: Install micromamba from conda-forge
        run: |
          "$CONDA/bin/conda" create --yes --quiet --prefix "$RUNNER_TEMP/mamba" --override-channels --channel conda-forge micromamba
          sudo ln -s "$RUNNER_TEMP/mamba/bin/micromamba" /usr/local/bin/
      - run: npm ci
      # The tests create network namespaces and mounts, and install what else they need.
      - name: Gate
        if: matrix.run == 'gate'
        timeout-minutes: 60
        run: sudo env PATH="$PATH" .ci/run
      # A run that has run out of time resumes the next night. One that has passed begins again with a new seed.
      - uses: actions/cache/restore@0057852bfaa89a56745cba8c7296529d2fc39830 # v4.3.0
        if: matrix.run != 'gate'
        with:
          path: coverage/${{ matrix.run }}
          key: ${{ matrix.run }}-${{ github.sha }}-${{ github.run_id }}
          restore-keys: ${{ matrix.run }}-${{ github.sha }}-
      - name: Proof or search
        if: matrix.run != 'gate'
        timeout-minutes: 340
        run: |
          if sudo env PATH="$PATH" npm run "$RUN" -- --status; then again=--restart; fi
          sudo env PATH="$PATH" npm run "$RUN" -- ${again:+"$again"}
      - uses: actions/cache/save@0057852bfaa89a56745cba8c7296529d2fc39830 # v4.3.0
        if: always() && matrix.run != 'gate'
        with:
          path: coverage/${{ matrix.run }}
          key: ${{ matrix.run }}-${{ github.sha }}-${{ github.run_id }}

  # A job of its own: a new advisory fails it without a change to the code, and must not hide the result of the tests.
  dependencies:
    runs-on: ubuntu-24.04
    timeout-minutes: 20
    steps:
      - uses: actions/checkout@fbc6f3992d24b796d5a048ff273f7fcc4a7b6c09 # v5.1.0
        with: { persist-credentials: false }
      - uses: actions/setup-node@a0853c24544627f65ddf259abe73b1d18a591444 # v5.0.0
        with: { node-version: 26 }
      # The newest patch of Go, as a releaser would use: the scan includes the standard library.
      - uses: actions/setup-go@924ae3a1cded613372ab5595356fb5720e22ba16 # v6.5.0
        with: { go-version: "1.27", check-latest: true, cache: false }
      - name: Scan the npm packages
        run: npm audit --package-lock-only
      - name: Scan etcd and its Go modules
        if: ${{ !cancelled() }}
        working-directory: packaging/etcd
        run: go run golang.org/x/vuln/cmd/govulncheck@v1.10.0 ./...
