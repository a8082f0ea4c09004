/** A folder with the data directories, configurations and keys that a release left behind, and servers that run in it. */

import assert from 'node:assert/strict';
import { type ChildProcess, execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { portOwner } from '../../../server/src/process/port-owner.ts';
import type { AnyJson } from '../../../tools/cluster/api.ts';
import { ExitWatch } from '../../../tools/cluster/exit-watch.ts';
import { type Launch, until } from '../../../tools/cluster/node.ts';
import { freePort } from '../../../tools/cluster/ports.ts';
import { ROOT } from '../../../tools/layers.ts';
import type { Cleanup } from '../site.ts';

export class Sample {
  readonly folder: string = mkdtempSync(join(tmpdir(), 'holdfast-stored-'));
  /** What all its servers have logged. */
  log = '';
  readonly #servers: { readonly server: ChildProcess; readonly watch: ExitWatch }[] = [];

  static unpack(t: Cleanup, name: string): Sample {
    const sample = new Sample();
    t.after(() => sample[Symbol.asyncDispose]());
    execFileSync('tar', ['xzf', archiveOf(name), '-C', sample.folder]);
    return sample;
  }

  pack(name: string): void {
    // etcd preallocates 128 MB of zeros, which tar leaves out only if they are holes.
    execFileSync('find', [this.folder, '-size', '+10M', '-exec', 'fallocate', '--dig-holes', '{}', ';']);
    execFileSync('tar', ['czSf', archiveOf(name), '--exclude=LOG*', '-C', this.folder, '.']);
  }

  json(name: string): AnyJson {
    return JSON.parse(readFileSync(join(this.folder, `${name}.json`), 'utf8'));
  }

  /** Starts the server of `NAME.hcl`, and returns its API address. */
  async start(
    name: string,
    { program = join(ROOT, 'bin/holdfast'), env }: Omit<Launch, 'prefix'> = {},
  ): Promise<string> {
    const address = await moveApiPort(join(this.folder, `${name}.hcl`));
    const server = spawn(program, ['server', `-config=${name}.hcl`], {
      cwd: this.folder,
      env: { ...process.env, AWS_EC2_METADATA_DISABLED: 'true', ...env, HOME: this.folder },
      stdio: ['ignore', 'ignore', 'pipe'],
    });
    server.stderr.on('data', (lines) => {
      this.log += lines;
    });
    this.#servers.push({ server, watch: new ExitWatch(server, name, () => this.log) });
    await until(`${name} answers`, async () => {
      assert.equal(server.exitCode, null, `${name} ended:\n${this.log}`);
      return call(address, 'sys/init').catch(() => undefined);
    });
    return address;
  }

  async stop(signal: NodeJS.Signals = 'SIGTERM'): Promise<void> {
    await Promise.all(
      this.#servers.splice(0).map(({ server, watch }) => watch.kill(signal) && once(server, 'exit')),
    );
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.stop('SIGKILL');
    // A Raft member outlives its node by a moment.
    rmSync(this.folder, { recursive: true, force: true, maxRetries: 10 });
  }
}

/** Rejects unless the status is 2xx. */
export async function call(
  address: string,
  path: string,
  token = '',
  method = 'GET',
  body?: unknown,
): Promise<AnyJson> {
  const answer = await fetch(`${address}/v1/${path}`, {
    method,
    headers: token === '' ? {} : { 'x-vault-token': token },
    ...(body !== undefined && { body: JSON.stringify(body) }),
  });
  const text = await answer.text();
  assert.ok(answer.ok, `${method} ${path}: ${answer.status} ${text}`);
  return text === '' ? {} : JSON.parse(text);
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
