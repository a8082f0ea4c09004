/** The restore of a genuine Vault's data as operators run it: on a Raft cluster, across a crash, and from file storage. */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { mkdirSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { promisify } from 'node:util';
import {
  type Cleanup,
  follow,
  type Site,
  type SiteOptions,
  startRaftCluster,
  startSite,
  staticSeal,
  transitSeal,
} from '../../../tools/cluster/builder.ts';
import { expectExit } from '../../../tools/cluster/cli.ts';
import type { Cluster } from '../../../tools/cluster/cluster.ts';
import { activeOf, until } from '../../../tools/cluster/node.ts';
import { settled } from '../../../tools/cluster/settled.ts';
import { scratchFolder } from '../../../tools/scratch-folder.ts';
import { programOf, restoreInto, saveSnapshot, startSource } from './source.ts';

const VAULT = 'vault-2.0.1';
const RESTORE = ['operator', 'raft', 'snapshot', 'restore'];

type Filled = { readonly source: Site; readonly token: string };

async function filledVault(t: Cleanup, options: SiteOptions = {}): Promise<Filled> {
  const source = await startSource(t, VAULT, options);
  await source.must('POST', 'sys/mounts/kv', { type: 'kv' });
  await source.must('POST', 'kv/app', { password: 'kept' });
  await source.must('PUT', 'sys/policy/app', { policy: 'path "kv/*" { capabilities = ["read", "update"] }' });
  const { auth } = await source.must('POST', 'auth/token/create', { policies: ['app'], ttl: '8h' });
  return { source, token: auth.client_token };
}

async function carriesOn(sites: readonly Site[], { source, token }: Filled): Promise<void> {
  for (const site of sites) {
    Object.assign(site, { keys: source.keys.toReversed(), rootToken: source.rootToken });
    await site.becomesUnsealed();
    const data = await site.read('kv/app', token);
    assert.deepEqual(data, { password: 'kept' });
    await site.must('POST', 'kv/app', data, { token });
  }
}

async function standbyOf(raft: Cluster): Promise<Site> {
  const active = await raft.serving();
  return raft.servers.find((site) => site !== active) ?? assert.fail('no standby node');
}

async function restore(site: Site, code: number, args: readonly string[], stdin = ''): Promise<string> {
  const { stdout, stderr } = expectExit(await site.cli([...RESTORE, ...args], { stdin }), code);
  return stdout || stderr;
}

test('three Raft nodes with an auto seal', async (t) => {
  const seal = await transitSeal(await startSite(t, 'service'));
  const [shamir, auto] = await Promise.all([filledVault(t), filledVault(t, { seal })]);
  const [ofShamir, ofAuto] = await Promise.all([saveSnapshot(shamir.source), saveSnapshot(auto.source)]);
  await Promise.all([shamir, auto].map(({ source }) => source.node.stop('SIGKILL')));
  const raft = await startRaftCluster(t, 'target', 3, { node: () => ({ extraConfig: seal }) });

  await t.test('serve their former data when the active node is killed during a restore', async () => {
    const [active, standby] = [await raft.serving(), await standbyOf(raft)];
    assert.match(await restore(standby, 0, ['-force', ofShamir]), /needs 2 of the source's unseal keys/);
    assert.equal((await standby.must('PUT', 'sys/unseal', { key: shamir.source.keys[0] })).progress, 1);
    await active.node.stop('SIGKILL');
    const scratch = join(active.node.folder, 'data', 'scratch-servers');
    mkdirSync(join(scratch, 'of-the-crash'), { recursive: true });
    await active.node.start();
    for (const site of raft.servers) {
      await until(`${site.node.name} serves`, async () => (await site.statusOf('sys/mounts/secret')) === 200);
    }
    assert.match((await standby.cli(['status'])).stdout, /^Restore .*was abandoned/m);
    assert.deepEqual(readdirSync(scratch), []);
  });

  await t.test("take a Shamir snapshot and its shares from Vault's CLI, through a standby node", async () => {
    const { node, rootToken } = await standbyOf(raft);
    const vault = (...args: string[]) =>
      promisify(execFile)(programOf(VAULT), args, { env: node.clientEnv(rootToken) });
    const [one = '', two = ''] = shamir.source.keys;
    await assert.rejects(vault(...RESTORE, ofShamir), /with -force/);
    await vault(...RESTORE, '-force', ofShamir);
    for (const site of raft.servers)
      await until('it reports the restore', async () => (await site.sealStatus()).sealed);
    assert.match((await vault('operator', 'unseal', one)).stdout, /Unseal Progress +1\/2/);
    await vault('operator', 'unseal', two);
    await carriesOn(raft.servers, shamir);
  });

  await t.test('take a snapshot under their transit seal without shares', async () => {
    const standby = await standbyOf(raft);
    assert.match(await restore(standby, 0, ['-dry-run', ofAuto]), /^kv\/ +kv +1 /m);
    assert.match(await restore(standby, 0, ['-force', ofAuto]), /Restored the snapshot/);
    await carriesOn(raft.servers, auto);
    await settled(raft);
  });

  await t.test("get a DR secondary, which Vault's recovery keys promote", async () => {
    const secondary = await startSite(t, 'secondary', { seal: staticSeal() });
    await follow(await raft.serving(), secondary);
    await raft.stop('SIGKILL');
    await secondary.promote();
    await carriesOn([secondary], auto);
  });
});

test('a DR primary tries and restores the file storage of a Vault, and its secondary keeps the former data', async (t) => {
  const dataFolder = scratchFolder(t, 'holdfast-seal-');
  const [vault, target, secondary] = await Promise.all([
    filledVault(t, { storage: 'file', dataFolder }),
    startSite(t, 'target'),
    startSite(t, 'secondary'),
  ]);
  await vault.source.must('POST', 'sys/mounts/nomad', { type: 'nomad' });
  await vault.source.node.stop();
  await target.must('POST', 'sys/mounts/former', { type: 'kv' });
  await follow(target, secondary);
  const keys = vault.source.keys.join('\n');

  const own = join(target.node.folder, 'own.snap');
  await target.cli(['operator', 'raft', 'snapshot', 'save', own]);
  assert.match(await restore(target, 2, ['-dry-run', '-force', own]), /Nothing was restored/);
  assert.match(await restore(target, 2, ['-dry-run', dataFolder], target.keys.join('\n')), /invalid key/);
  assert.match(
    await restore(target, 2, ['-dry-run', dataFolder], keys),
    /leaves its replication set.*These stop.*nomad\//s,
  );
  const tried = await restore(target, 0, ['-dry-run', '-format=json', '-exclude=nomad/', dataFolder], keys);
  assert.deepEqual(JSON.parse(tried).report.blockers, []);

  await restore(target, 0, ['-force', dataFolder]);
  await restore(target, 0, ['-cancel']);
  await restore(target, 0, ['-force', dataFolder]);
  await target.node.stop('SIGKILL');
  await target.node.start();
  assert.match((await target.sealStatus()).restore.message, /was abandoned/);
  await target.unseal();
  await activeOf([target]);
  await target.must('POST', 'former/app', { a: 1 });

  await restoreInto(target, vault.source, '-exclude=nomad/', dataFolder);
  await carriesOn([target], vault);
  assert.match(await restore(target, 0, ['-status']), /Excluded:\s+nomad\//);
  assert.equal((await target.drStatus()).mode, 'disabled');
  await secondary.promote();
  await secondary.must('GET', 'sys/mounts/former');
});
