# The gate for each push, and the proof each night.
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

env:
  IS_PUSH: ${{ github.event_name == 'push' || github.event_name == 'pull_request' }}

jobs:
  test:
    runs-on: ubuntu-24.04
    timeout-minutes: 360
    steps:
      # The tests of the two compatibility promises build earlier releases from their commits.
      - uses: actions/checkout@v5
        with: { fetch-depth: 0, persist-credentials: false }
      - uses: actions/setup-node@v5
        with: { node-version: 24, cache: npm }
      - uses: actions/setup-go@v6
        with: { go-version-file: packaging/etcd/go.mod, cache: false }
      - name: Install micromamba from conda-forge
        run: |
          "$CONDA/bin/conda" create --yes --quiet --prefix "$RUNNER_TEMP/mamba" --override-channels --channel conda-forge micromamba
          sudo ln -s "$RUNNER_TEMP/mamba/bin/micromamba" /usr/local/bin/
      - run: npm ci
      # The tests create network namespaces and mounts, and install what else they need.
      - name: Gate
        if: env.IS_PUSH == 'true'
        timeout-minutes: 60
        run: sudo env PATH="$PATH" .ci/run
      # A proof that has run out of time resumes the next night. One that has passed begins again with a new seed.
      - uses: actions/cache/restore@v4
        if: env.IS_PUSH != 'true'
        with:
          path: coverage/proof
          key: proof-${{ github.sha }}-${{ github.run_id }}
          restore-keys: proof-${{ github.sha }}-
      - name: Proof
        if: env.IS_PUSH != 'true'
        timeout-minutes: 340
        run: |
          if sudo env PATH="$PATH" npm run proof -- --status; then again=--restart; fi
          sudo env PATH="$PATH" npm run proof -- ${again:+"$again"}
      - uses: actions/cache/save@v4
        if: always() && env.IS_PUSH != 'true'
        with:
          path: coverage/proof
          key: proof-${{ github.sha }}-${{ github.run_id }}
