import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { after, test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { utf8 } from '@holdfast/core/base/bytes';
import { testEnv } from '@holdfast/core/base/testing/env';
import { NoRoom } from '@holdfast/core/storage/engine/engine';
import { needEtcd } from '../../../../../tools/need.ts';
import { systemClock } from '../../../process/world.ts';
import { EtcdClient } from '../client.ts';
import { memberFlags } from '../flags.ts';
import { etcdLeaser } from '../leaser.ts';
import { startMaintenance } from '../maintenance.ts';
import { openEtcdEngine } from '../open.ts';
import { startEtcd } from '../testing/etcd-cluster.ts';

const MIB = 1024 * 1024;
const QUOTA_BYTES = 40 * MIB;
const NODE = { id: 'n', hostname: 'n', apiAddress: '', clusterAddress: '', version: '1' };

const etcd = await startEtcd(needEtcd(), 3, memberFlags(QUOTA_BYTES));
after(() => etcd.stop());
const engine = openEtcdEngine(etcd.client, { type: 'raft' });
const fence = await engine.acquire();

async function until(holds: () => Promise<boolean> | boolean): Promise<void> {
  while (!(await holds())) await sleep(50);
}

/** False if the commit was refused for lack of room. */
function stores(key: string, bytes: number): Promise<boolean> {
  return engine.commit([{ key, value: randomBytes(bytes) }], fence).then(
    () => true,
    (error: unknown) => (error instanceof NoRoom ? false : Promise.reject(error)),
  );
}

async function leader(): Promise<number> {
  const statuses = await Promise.all(etcd.endpoints.map(({ name }) => etcd.client.status(name)));
  return statuses.findIndex(({ leader, header }) => leader === header?.memberId);
}

test("a commit beyond etcd's default limits, with a value of 16 MiB, is stored whole", async () => {
  const large = new Uint8Array(16 * MIB).fill(7);
  const writes = [
    { key: 'large', value: large },
    ...Array.from({ length: 5000 }, (_, i) => ({ key: `k${i}`, value: utf8('v') })),
  ];
  const single = await startEtcd(needEtcd());
  try {
    const other = openEtcdEngine(single.client, { type: 'etcd' });
    await other.commit(writes, await other.acquire());
    assert.ok(Buffer.from(large).equals((await other.get('large')) ?? Buffer.of()));
    assert.equal((await other.range({ from: 'k', to: 'l', limit: 4096 })).length, 4096);
  } finally {
    await single.stop();
  }
});

test('maintenance clears the alarm, stops writes before the quota, and takes them again after deletions', async () => {
  await until(async () => !(await stores('history', MIB / 2)));
  assert.notDeepEqual(await etcd.client.alarms(), []);
  const env = testEnv();
  const maintenance = startMaintenance(etcd.client, {
    engine,
    env,
    quotaBytes: QUOTA_BYTES,
    isActive: () => true,
  });
  try {
    await until(() => stores('k', 1));
    let count = 0;
    await until(async () => !(await stores(`filler/${count++}`, MIB / 2)));
    await assert.rejects(
      engine.commit([{ key: 'k', value: randomBytes(20 * MIB) }], fence),
      /size limit of 32 MiB/,
    );
    assert.deepEqual(await etcd.client.alarms(), []);
    await engine.commit(
      Array.from({ length: count }, (_, i) => ({ key: `filler/${i}`, value: undefined })),
      fence,
    );
    await until(async () => {
      // As the leader lease does in a server: etcd counts freed pages only at later writes.
      await engine.commit([{ key: 'heartbeat', value: utf8('') }], fence, 'urgent');
      return stores('k', MIB / 2);
    });
    assert.ok(env.log.lines.some(({ message }) => message === "cleared etcd's NOSPACE alarm"));
  } finally {
    maintenance.close();
  }
});

for (const signal of ['SIGSTOP', 'SIGKILL'] as const) {
  test(`commits, reads and the lease go on after ${signal} of the leader, which is the local member`, async () => {
    await until(async () => (await leader()) >= 0);
    const victim = await leader();
    const client = new EtcdClient(
      etcd.endpoints.map((endpoint, i) => ({ ...endpoint, local: i === victim })),
    );
    try {
      const writer = openEtcdEngine(client, { type: 'raft', prefix: `${signal}/` });
      const token = await writer.acquire();
      const lease = await etcdLeaser(client, { clock: systemClock(), prefix: `${signal}/` }).acquire(NODE);
      etcd.signal(victim, signal);
      const [renewed] = await Promise.all([
        lease?.renew(),
        writer.commit([{ key: 'k', value: utf8('v') }], token),
      ]);
      assert.equal(renewed, true);
      assert.deepEqual(await writer.get('k'), utf8('v'));
    } finally {
      client.close();
      etcd.signal(victim, 'SIGCONT');
    }
  });
}
