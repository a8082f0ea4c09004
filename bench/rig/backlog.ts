/** Writes that a standby node or a DR secondary misses. */
import assert from 'node:assert/strict';
import { randomInt } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Run } from '../measurement.ts';
import { callsOf } from './load.ts';
import { RaftCluster, raftOptions } from './raft.ts';
import { expectEqual, headOf, statusOf } from './replication.ts';
import { SECRET_BODY, secretPath } from './secrets.ts';
import { Server } from './server.ts';

export type BacklogSizes = Readonly<Record<'secrets' | 'records' | 'connections', number>>;

/** Many more names than writes, so that most writes create a secret. */
const NAMES_PER_WRITE = 10;
const HEAD_POLL_MS = 250;

export async function freshSite(run: Run): Promise<RaftCluster> {
  const options = raftOptions(run);
  return RaftCluster.around(run, await Server.fresh(run, 'node-1', options), options);
}

/** Creates secrets all over the data set at full speed, until the WAL has grown by `records` or a little more. */
export async function writeBacklog(
  run: Run,
  cluster: RaftCluster,
  { secrets, records, connections }: BacklogSizes,
) {
  run.say(`writing a backlog of ${records} WAL entries`);
  const active = await cluster.active();
  const before = await headOf(active);
  const calls = callsOf(NAMES_PER_WRITE * records, (n) => ({
    path: `${secretPath(randomInt(secrets))}-${n}`,
    body: SECRET_BODY,
  }));
  const perSecond = await cluster.rateDuring({ calls, connections }, async () => {
    while ((await headOf(active)) < before + records) await sleep(HEAD_POLL_MS);
  });
  return { records: (await headOf(active)) - before, perSecond };
}

export async function expectStreamed(primary: Server, secondary: Server): Promise<void> {
  await expectEqual(primary, secondary);
  assert(
    !((await statusOf(secondary)).synchronizations > 0),
    'the secondary caught up by a Merkle sync: the backlog is longer than the WAL that a primary keeps',
  );
}
