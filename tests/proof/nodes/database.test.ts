/** A database that fails over to a replica without the last commits, under a cluster of two nodes. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { initialize } from '../../../tools/cluster/builder.ts';
import { until } from '../../../tools/cluster/node.ts';
import { startDatabase, startNode } from '../../../tools/cluster/postgresql.ts';
import { disposeWith } from '../../../tools/cluster/workspace.ts';

test('what a replica lacks when it takes over is written again, and nothing that was acknowledged is missing', async (t) => {
  const first = await startDatabase(t);
  const replica = disposeWith(t, await first.replica());
  const url = first
    .url('?target_session_attrs=read-write')
    .replace('/vault?', `,127.0.0.1:${replica.port}/vault?`);
  const sites = [await startNode(t, 'node-a', url), await startNode(t, 'node-b', url)] as const;
  await initialize(sites);
  const write = (n: number) => sites[n % 2 === 0 ? 0 : 1].must('POST', `secret/data/${n}`, { data: { n } });
  for (let n = 0; n < 10; n++) await write(n);
  const { lsn } = (await first.sql('SELECT pg_current_wal_lsn() AS lsn', 'postgres'))[0] ?? {};
  await until('the replica has the first half', async () => {
    const [row] = await replica.sql(`SELECT pg_last_wal_replay_lsn() >= '${lsn}' AS there`, 'postgres');
    return row?.['there'] === true || undefined;
  });
  await replica.stop('fast');
  for (let n = 10; n < 20; n++) await write(n);
  await first.stop('immediate');
  await replica.start();
  await replica.promote();
  await until('a write succeeds', async () => {
    const answer = await sites[0].call('POST', 'secret/data/20', { data: { n: 20 } }).catch(() => undefined);
    return answer?.status === 200 || undefined;
  });
  for (let n = 0; n <= 20; n++) {
    const { data } = await sites[n % 2 === 0 ? 1 : 0].must('GET', `secret/data/${n}`);
    assert.deepEqual(data.data, { n });
  }
  const said = sites.map(({ node }) => readFileSync(node.logFile, 'utf8')).join('\n');
  assert.match(said, /the storage lacks the last WAL entries that this node has seen/);
  assert.match(said, /this cluster begins a new epoch/);
});
