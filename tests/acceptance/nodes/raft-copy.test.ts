/** A restore test with the disk of a Raft node, beside its running cluster and that cluster's DR peer. */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import {
  follow,
  type Site,
  startRaftCluster,
  startRaftNodes,
  startSite,
  staticSeal,
} from '../../../tools/cluster/builder.ts';
import { healthOf, until } from '../../../tools/cluster/node.ts';
import { settled } from '../../../tools/cluster/settled.ts';
import { insist } from '../../../tools/cluster/site.ts';

const seal = staticSeal();
const node = () => ({ extraConfig: seal });
const write = (site: Site, name: string) => insist(site, `secret/data/${name}`, { data: { value: name } });

/** A stopped node with another `node_id`, other ports, and the disk of `original`. */
async function copyOf(t: TestContext, original: Site): Promise<Site> {
  const [copy] = (await startRaftNodes(t, 'copy', 1, { retryJoin: false, node })).servers;
  assert.ok(copy);
  await Promise.all([copy.node.stop(), original.node.stop()]);
  rmSync(copy.node.dataFolder, { recursive: true });
  execFileSync('cp', ['-a', '--sparse=always', original.node.dataFolder, copy.node.dataFolder]);
  await original.node.start();
  await original.becomesUnsealed();
  return copy.useKeysOf(original);
}

test('copies of the disks of a DR pair leave the pair alone', async (t) => {
  const raft = await startRaftCluster(t, 'a', 2, { node });
  const b = await startSite(t, 'b', { seal });
  await write(await raft.serving(), 'before');
  await follow(await raft.serving(), b);
  const isUnharmed = async (name: string) => {
    await write(await raft.serving(), name);
    await settled(await raft.serving(), b);
    assert.equal(await (await raft.serving()).get('of-the-copy'), undefined);
  };

  await t.test(
    'a recovered standby node keeps its writes, and reaches no backup or other server',
    async (t) => {
      const active = await raft.serving();
      const standby = raft.servers.find((site) => site !== active);
      assert.ok(standby);
      const copy = await copyOf(t, standby);
      const { name, host, clusterPort, dataFolder, folder } = copy.node;
      writeFileSync(
        join(dataFolder, 'raft/peers.json'),
        JSON.stringify([{ id: name, address: `${host}:${clusterPort}` }]),
      );
      await copy.node.start();
      await copy.becomesUnsealed();
      // The leader lease in its data still names the original's active node.
      await write(copy, 'of-the-copy');
      assert.equal(await copy.get('before'), 'before');
      const backup = await copy.call('POST', 'sys/replication/dr/backup/config/daily', {
        path_prefix: join(folder, 'backups'),
      });
      assert.match(backup.text, /isolated copy/);
      await insist(copy, 'sys/auth/jwt', { type: 'jwt' });
      const jwt = await copy.call('POST', 'auth/jwt/config', { jwks_url: b.node.address });
      assert.match(jwt.text, /isolated copy/);
      assert.equal(await copy.statusOf('sys/storage/raft/snapshot'), 200);
      await isUnharmed('first');
    },
  );

  for (const kind of ['a marked', 'an unmarked'])
    await t.test(`${kind} copy of the DR secondary is promoted, and fences nobody`, async (t) => {
      const copy = await copyOf(t, b);
      if (kind === 'a marked') {
        mkdirSync(join(copy.node.dataFolder, 'raft'), { recursive: true });
        writeFileSync(join(copy.node.dataFolder, 'raft/isolated'), '');
      }
      await copy.node.start();
      await until('the copy is a DR secondary', async () => (await healthOf(copy.node)) === 472);
      await until('it cannot connect', async () => /isolated copy/.test((await copy.drStatus()).last_error));
      await copy.promote();
      await write(copy, 'of-the-copy');
      assert.equal(await copy.get('before'), 'before');
      await isUnharmed('second');
    });
});

test('a marked copy with storage "file" is isolated until the mark is deleted', async (t) => {
  const site = await startSite(t, 'file', { seal, storage: 'file' });
  const { dataFolder, folder } = site.node;
  const restart = async () => {
    await site.node.stop();
    await site.node.start();
    await site.becomesUnsealed();
    return site.call('POST', 'sys/replication/dr/backup/config/daily', {
      path_prefix: join(folder, 'backups'),
    });
  };
  mkdirSync(join(dataFolder, 'raft'));
  writeFileSync(join(dataFolder, 'raft/isolated'), '');
  assert.match((await restart()).text, /isolated copy/);
  assert.equal((await site.call('GET', 'sys/seal-status')).json.isolated_copy, true);
  rmSync(join(dataFolder, 'raft/isolated'));
  assert.ok((await restart()).status < 300);
});
