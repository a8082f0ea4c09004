import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { test } from 'node:test';
import { utf8 } from '@holdfast/core/base/bytes';
import { NoFreeSpace } from '@holdfast/core/storage/engine/engine';
import { until } from '../../../../../tools/cluster/node.ts';
import { needEtcd } from '../../../../../tools/need.ts';
import { systemClock } from '../../../process/system-env.ts';
import { systemEnv } from '../../../testing/system-env.ts';
import { EtcdClient } from '../client.ts';
import { memberFlags } from '../flags.ts';
import { etcdLeaser } from '../leaser.ts';
import { startMaintenance } from '../maintenance.ts';
import { openEtcdEngine } from '../open.ts';
import { startEtcd, type TestCluster } from '../testing/etcd-cluster.ts';

const MIB = 1024 * 1024;
const QUOTA_BYTES = 40 * MIB;
const NODE = { id: 'n', hostname: 'n', apiAddress: '', clusterAddress: '', version: '1' };
/** Many pages for each commit. A compaction copies the pages that it touches, which is nearly all of them if a commit is one large row. */
const ROWS = 32;
const ROW_BYTES = 16 * 1024;
/** Half of etcd's defaults, so that a split vote also ends within one renewal of the lease. */
const QUICK_ELECTIONS = ['--heartbeat-interval=50', '--election-timeout=500'];

function rowsOf(name: string): readonly string[] {
  return Array.from({ length: ROWS }, (_, i) => `${name}/${i}`);
}

/** False if the commit was refused for lack of space. */
function isStored(commit: Promise<unknown>): Promise<boolean> {
  return commit.then(
    () => true,
    (error: unknown) => (error instanceof NoFreeSpace ? false : Promise.reject(error)),
  );
}

async function leaderOf({ endpoints, client }: TestCluster): Promise<number | false> {
  const statuses = await Promise.all(endpoints.map(({ name }) => client.status(name)));
  const index = statuses.findIndex(({ leader, header }) => leader === header?.memberId);
  return index >= 0 && index;
}

test("a commit beyond etcd's default limits, with a value of 16 MiB, is stored whole", async (t) => {
  const large = new Uint8Array(16 * MIB).fill(7);
  const writes = [
    { key: 'large', value: large },
    ...Array.from({ length: 5000 }, (_, i) => ({ key: `k${i}`, value: utf8('v') })),
  ];
  const single = await startEtcd(needEtcd());
  t.after(() => single.stop());
  const other = openEtcdEngine(single.client, { type: 'etcd' });
  await other.commit(writes, await other.acquire());
  assert.ok(Buffer.from(large).equals((await other.get('large')) ?? Buffer.of()));
  assert.equal((await other.range({ from: 'k', to: 'l', limit: 4096 })).length, 4096);
});

test('maintenance clears the alarm, stops writes before the quota, and accepts them again after deletions', async (t) => {
  const etcd = await startEtcd(needEtcd(), 3, memberFlags(QUOTA_BYTES));
  t.after(() => etcd.stop());
  const engine = openEtcdEngine(etcd.client, { type: 'raft' });
  const fence = await engine.acquire();
  // As the leader lease does in a server: etcd counts freed pages only at later writes. Only the alarm may refuse it.
  const heartbeat = () => engine.commit([{ key: 'heartbeat', value: utf8('') }], fence, 'urgent');
  const stores = (name: string) => {
    const writes = rowsOf(name).map((key) => ({ key, value: randomBytes(ROW_BYTES) }));
    return isStored(engine.commit(writes, fence));
  };
  await until('etcd refuses a write', async () => !(await stores('history')));
  assert.notDeepEqual(await etcd.client.alarms(), []);
  const env = systemEnv();
  const maintenance = startMaintenance(etcd.client, {
    engine,
    env,
    quotaBytes: QUOTA_BYTES,
    isActive: () => true,
  });
  t.after(() => maintenance.close());
  await until('writes resume after the alarm', async () => (await isStored(heartbeat())) && stores('k'));

  // An earlier refusal comes from the engine's estimate, and ends with the next measurement.
  const fillers: string[] = [];
  await until('writes stop near the size limit', async () => {
    await heartbeat();
    const name = `filler/${fillers.length}`;
    if (!(await stores(name))) return fillers.length * ROWS * ROW_BYTES > QUOTA_BYTES / 2;
    fillers.push(name);
    return false;
  });
  await assert.rejects(
    engine.commit([{ key: 'k', value: randomBytes(20 * MIB) }], fence),
    /size limit of 32 MiB/,
  );
  assert.deepEqual(await etcd.client.alarms(), []);
  await engine.commit(
    fillers.flatMap(rowsOf).map((key) => ({ key, value: undefined })),
    fence,
  );
  await until('writes resume after the deletions', () => heartbeat().then(() => stores('k')));
  assert.ok(env.log.lines.some(({ message }) => message === "cleared etcd's NOSPACE alarm"));
});

for (const signal of ['SIGSTOP', 'SIGKILL'] as const) {
  test(`commits, reads and the lease go on after ${signal} of the leader, which is the local member`, async (t) => {
    const etcd = await startEtcd(needEtcd(), 3, QUICK_ELECTIONS);
    t.after(() => etcd.stop());
    const victim = await until('etcd has a leader', () => leaderOf(etcd));
    const client = new EtcdClient(
      etcd.endpoints.map((endpoint, i) => ({ ...endpoint, local: i === victim })),
    );
    t.after(() => client.close());
    const writer = openEtcdEngine(client, { type: 'etcd' });
    const token = await writer.acquire();
    const lease = await etcdLeaser(client, { clock: systemClock() }).acquire(NODE);
    etcd.signal(victim, signal);
    const [renewed] = await Promise.all([
      lease?.renew(),
      writer.commit([{ key: 'k', value: utf8('v') }], token),
    ]);
    assert.equal(renewed, true);
    assert.deepEqual(await writer.get('k'), utf8('v'));
  });
}
