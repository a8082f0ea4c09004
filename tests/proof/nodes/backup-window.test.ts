/** Three Raft nodes with one backup in a shared directory, and one in a directory of each node. */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { test } from 'node:test';
import { type Site, startRaftCluster } from '../../../tools/cluster/builder.ts';
import { expectExit } from '../../../tools/cluster/cli.ts';
import { until } from '../../../tools/cluster/node.ts';
import { insist } from '../../../tools/cluster/site.ts';

const BACKUP = 'sys/replication/dr/backup';

async function backup(site: Site, ...words: readonly string[]): Promise<string> {
  const { stdout, stderr } = expectExit(await site.cli(['operator', 'dr', 'backup', ...words]));
  return stdout + stderr;
}

function reported(site: Site) {
  return until('both standby nodes have reported', async () => {
    const { backups } = await site.read(`${BACKUP}/status`);
    const [own, shared] = [backups[0].recovery_window, backups[1].recovery_window];
    const known = [...own.nodes, ...shared.nodes].filter(({ access }) => access !== 'unknown');
    return known.length === 4 && { own, shared };
  });
}

test('a directory that is not shared warns before and after an election, and commands choose the other backup', async (t) => {
  const raft = await startRaftCluster(t, 'a', 3, {
    // A relative path then names another directory on each node.
    created(node) {
      node.launch = { ...node.launch, prefix: ['env', '-C', node.folder] };
    },
  });
  const first = await raft.serving();
  await insist(first, `${BACKUP}/config/own`, { path_prefix: 'own' });
  await insist(first, `${BACKUP}/config/shared`, { path_prefix: join(first.node.folder, 'shared') });
  for (const name of ['own', 'shared']) await backup(first, 'run', name);
  const before = await reported(first);
  assert.partialDeepStrictEqual(before.own, { from_any_node: '', warnings: [{ kind: 'nodes' }] });
  assert.deepEqual([before.shared.from_any_node, before.shared.warnings], [before.shared.from, []]);
  assert.match(await backup(first, 'status'), /WARNING +2 nodes of this cluster cannot read/);

  await first.put('app', 1);
  const time = `-time=${new Date().toISOString()}`;
  await first.must('DELETE', 'sys/mounts/secret');
  await first.must('POST', 'sys/step-down');
  await until('another node is active', async () => (await raft.serving()) !== first);
  const next = await raft.serving();
  assert.match(await backup(next, 'run', 'own'), /WARNING: The recovery window has lost .* became active/);
  const after = await reported(next);
  assert.partialDeepStrictEqual(after.own.lost, [{ from: before.own.from, cause: 'election' }]);
  assert.deepEqual([after.shared.from_any_node, after.shared.warnings], [before.shared.from, []]);

  const refused = await next.cli(['recover', '-yes', '-backup=own', 'secret/']);
  assert.match(refused.stderr, /no backup covers .* another node became active/);
  assert.match(await backup(next, 'restore', '-dry-run', time), /Using the backup "shared"/);
  assert.match(await backup(next, 'verify', time), /Using the backup "shared"/);
  await next.command('recover', '-yes', 'secret/');
  assert.equal(await next.get('app'), 1);
});
