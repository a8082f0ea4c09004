/** A folder with the data directories, configurations and keys that a release left behind, and servers that run in it. */

import assert from 'node:assert/strict';
import { type ChildProcess, execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { portOwner } from '../../../server/src/process/port-owner.ts';
import { type AnyJson, callPlain } from '../../../tools/cluster/api.ts';
import type { Cleanup } from '../../../tools/cluster/builder.ts';
import { Daemon } from '../../../tools/cluster/daemon.ts';
import { ExitWatch } from '../../../tools/cluster/exit-watch.ts';
import { type Launch, until } from '../../../tools/cluster/node.ts';
import { freePort } from '../../../tools/cluster/ports.ts';
import { ROOT } from '../../../tools/layers.ts';
import { needEtcd } from '../../../tools/need.ts';

/** Starts the plugin of this checkout. The catalog has the checksum of another script, which runs this one. */
export const PLUGIN_STARTER = 'start-plugin';
/** `last-run.json` has the addresses and the path of the machine that wrote the sample. */
const NOT_PACKED = ['LOG*', 'last-run.json', PLUGIN_STARTER];

/** Two of the ports that `freePort` leaves to stored data. */
const WITNESS = { client: 'http://127.0.0.1:28231', peer: 'http://127.0.0.1:28241' } as const;

type Running = { readonly name: string; readonly server: ChildProcess; readonly watch: ExitWatch };

export class Sample {
  readonly folder: string = mkdtempSync(join(tmpdir(), 'holdfast-stored-'));
  /** What all its servers have logged. */
  log = '';
  #servers: readonly Running[] = [];
  #witness: Daemon | undefined;

  static unpack(t: Cleanup, name: string): Sample {
    const sample = new Sample();
    t.after(() => sample[Symbol.asyncDispose]());
    execFileSync('tar', ['xzf', archiveOf(name), '-C', sample.folder]);
    return sample;
  }

  pack(name: string): void {
    // etcd preallocates 128 MB of zeros, which tar leaves out only if they are holes.
    execFileSync('find', [this.folder, '-size', '+10M', '-exec', 'fallocate', '--dig-holes', '{}', ';']);
    const excluded = NOT_PACKED.map((pattern) => `--exclude=${pattern}`);
    execFileSync('tar', [
      'czSf',
      archiveOf(name),
      '--owner=0',
      '--group=0',
      ...excluded,
      '-C',
      this.folder,
      '.',
    ]);
  }

  installPlugin(): void {
    const main = join(ROOT, 'server/src/plugins/testing/plugin-main.ts');
    const script = `#!/bin/sh\nexec '${process.execPath}' '${main}' secret\n`;
    writeFileSync(join(this.folder, PLUGIN_STARTER), script, { mode: 0o755 });
  }

  /** Writes `NAME.hcl` for a node whose cluster port follows `port`. */
  configure(name: string, port: number, extra = ''): void {
    writeFileSync(join(this.folder, `${name}.hcl`), `${configOf(name, port)}${extra}`);
  }

  json(name: string): AnyJson {
    return JSON.parse(readFileSync(join(this.folder, `${name}.json`), 'utf8'));
  }

  /** Starts the server of `NAME.hcl`, and returns its API address. */
  async start(
    name: string,
    { program = join(ROOT, 'bin/holdfast'), prefix = [], env }: Launch = {},
  ): Promise<string> {
    const address = await moveApiPort(join(this.folder, `${name}.hcl`));
    const [command, ...words] = [...prefix, program, 'server', `-config=${name}.hcl`];
    const server = spawn(command, words, {
      cwd: this.folder,
      env: { ...process.env, AWS_EC2_METADATA_DISABLED: 'true', ...env, HOME: this.folder },
      stdio: ['ignore', 'ignore', 'pipe'],
    });
    server.stderr.on('data', (lines) => {
      this.log += lines;
    });
    this.#servers = [...this.#servers, { name, server, watch: new ExitWatch(server, name, () => this.log) }];
    await until(`${name} answers`, async () => {
      assert.equal(server.exitCode, null, `${name} ended:\n${this.log}`);
      return callPlain(address, 'sys/init').catch(() => undefined);
    });
    return address;
  }

  /** Starts an etcd whose data is part of the sample, and returns its stanza. */
  async startWitness(): Promise<string> {
    this.#witness = new Daemon({ after: () => undefined }, [
      needEtcd(),
      `--data-dir=${join(this.folder, 'witness')}`,
      `--listen-client-urls=${WITNESS.client}`,
      `--advertise-client-urls=${WITNESS.client}`,
      `--listen-peer-urls=${WITNESS.peer}`,
    ]);
    await this.#witness.start(async () => (await fetch(`${WITNESS.client}/health`)).ok);
    return `witness "etcd" {\n  address = "${WITNESS.client}"\n}\n`;
  }

  /** Stops all servers and the witness, or `only` one server. */
  async stop(signal: NodeJS.Signals = 'SIGTERM', only?: string): Promise<void> {
    const stopped = this.#servers.filter(({ name }) => name === (only ?? name));
    this.#servers = this.#servers.filter((one) => !stopped.includes(one));
    await Promise.all(stopped.map(({ server, watch }) => watch.kill(signal) && once(server, 'exit')));
    if (only === undefined) await this.#witness?.kill();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.stop('SIGKILL');
    // A Raft member outlives its node by a moment.
    rmSync(this.folder, { recursive: true, force: true, maxRetries: 10 });
  }
}

/** Waits until a DR secondary streams, and has the Merkle root of its primary. */
export async function follows(primary: string, secondary: string): Promise<void> {
  let seen: AnyJson;
  await until(
    () => `the secondary follows and has the same root: ${JSON.stringify(seen)}`,
    async () => {
      const { merkle_root } = await drStatus(primary);
      seen = await drStatus(secondary);
      return seen.state === 'stream-wals' && seen.merkle_root === merkle_root;
    },
  );
}

export async function drStatus(address: string): Promise<AnyJson> {
  return (await callPlain(address, 'sys/replication/dr/status')).data;
}

/** Returns a token that a DR secondary accepts. */
export async function operatorToken(primary: string, root: string): Promise<string> {
  const body = { type: 'batch', policies: ['operator'], ttl: '2h' };
  return (await callPlain(primary, 'auth/token/create-orphan', root, 'PUT', body)).auth.client_token;
}

function configOf(name: string, port: number): string {
  return `storage "raft" {
  path = "./${name}"
  node_id = "${name}"
}
listener "tcp" {
  address = "127.0.0.1:${port}"
  cluster_address = "127.0.0.1:${port + 1}"
  tls_disable = true
}
api_addr = "http://127.0.0.1:${port}"
cluster_addr = "https://127.0.0.1:${port + 1}"
disable_mlock = true
`;
}

function archiveOf(name: string): string {
  return join(import.meta.dirname, `${name}.tar.gz`);
}

/** Another program may have the stored API port. The cluster port is part of the data, and stays. */
async function moveApiPort(file: string): Promise<string> {
  const config = readFileSync(file, 'utf8');
  const portOf = (setting: string) => Number(new RegExp(`^${setting} = ".*:(\\d+)"`, 'm').exec(config)?.[1]);
  const clusterPort = portOf('cluster_addr');
  const owner = portOwner('127.0.0.1', clusterPort);
  assert.equal(owner, undefined, `port ${clusterPort} must be free for this test, and ${owner} has it`);
  const moved = `127.0.0.1:${await freePort()}`;
  writeFileSync(file, config.replaceAll(`127.0.0.1:${portOf('api_addr')}`, moved));
  return `http://${moved}`;
}
