/** A real server with an auto seal. */
import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { TestContext } from 'node:test';
import { startSite } from '../../../tools/cluster/builder.ts';
import { runCli } from '../../../tools/cluster/cli.ts';
import { type ClusterNode, until } from '../../../tools/cluster/node.ts';

export type SealedServer = {
  readonly node: ClusterNode;
  log(): string;
  /** Kills the server and starts it again. */
  restart(): Promise<void>;
  /** Waits until it has unsealed itself, and checks its data. */
  opens(): Promise<void>;
  /** Runs `operator diagnose` on its configuration, after `edit`, and compares the seal's result. */
  diagnoses(
    result: 'success' | 'warning' | 'failure',
    reason: RegExp,
    edit?: (config: string) => string,
  ): Promise<void>;
  /** Restarts it, and waits until it has logged why it stays sealed. `operator diagnose` must predict that. */
  staysSealed(reason: RegExp): Promise<void>;
};

/** Starts and initializes a server, and writes a secret. Its root key has been rotated, so every restart unwraps the new one. */
export async function sealedServer(
  t: TestContext,
  extraConfig: string,
  env: Readonly<Record<string, string>> = {},
): Promise<SealedServer> {
  const options = { storage: 'file', ui: false, extraConfig, launch: { env } } as const;
  const site = await startSite(t, 'sealed', { ...options, shares: 1, threshold: 1 });
  const { node, rootToken: token } = site;
  const log = () => readFileSync(node.logFile, 'utf8');
  const active = () => until(log, async () => (await node.call('GET', 'sys/health')).status === 200);
  const restart = async () => {
    await node.stop('SIGKILL');
    await node.start();
  };
  await active();
  assert.equal((await node.call('PUT', 'cubbyhole/kept', { a: 'b' }, { token })).status, 204);
  const rotation = await node.call('PUT', 'sys/rotate/root', {}, { token });
  assert.equal(rotation.status, 204, rotation.text);
  const diagnoses: SealedServer['diagnoses'] = async (result, reason, edit = (config) => config) => {
    const file = join(node.folder, 'next.hcl');
    writeFileSync(file, edit(readFileSync(node.configFile, 'utf8')));
    const { status, stdout, stderr } = await runCli(['operator', 'diagnose', `-config=${file}`], {
      env: { ...node.launch.env },
    });
    assert.match(stdout + stderr, new RegExp(`${result} \\] Seal "\\w+": .*(?:${reason.source})`));
    assert.equal(status === 1, result === 'failure', stdout);
    assert.doesNotMatch(stdout + stderr, /hvs\.|PRIVATE KEY|hunter2/);
  };
  await diagnoses('success', /decrypts the stored root key/);
  return {
    diagnoses,
    node,
    log,
    restart,
    async opens() {
      await active();
      assert.deepEqual((await node.call('GET', 'cubbyhole/kept', undefined, { token })).json.data, {
        a: 'b',
      });
    },
    async staysSealed(reason) {
      await diagnoses('failure', reason);
      const before = log().length;
      await restart();
      await until(log, async () => reason.test(log().slice(before)));
      assert.equal((await node.call('GET', 'sys/seal-status')).json.sealed, true);
    },
  };
}
