/** A secondary on the embedded store acknowledges a backlog before it has applied it. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { testEnv } from '../../base/testing/env.ts';
import { NoFreeSpace } from '../../storage/engine/engine.ts';
import { VolumeDisk } from '../../storage/engine/testing/memory-volume.ts';
import { openFolderEngine } from '../../storage/ledger/folder/testing/store.ts';
import type { Frame } from '../dr/protocol/frames.ts';
import { inPlaceOf } from '../testing/false-primary.ts';
import { pairInSync, promote } from '../testing/pair.ts';
import type { Cluster } from '../testing/world.ts';

const MISSED = 10;

/** The secondary is stopped and has missed some writes. While `store.isStuck`, it can store them but not apply them. */
async function pairWithBacklog() {
  const store = { disk: new VolumeDisk(), isStuck: false };
  const engine = async () => {
    const opened = await openFolderEngine(store.disk, testEnv());
    const commit = opened.commit.bind(opened);
    opened.commit = (writes, ...rest) =>
      store.isStuck && writes.some(({ key }) => key.includes('/log/'))
        ? Promise.reject(new NoFreeSpace('stuck'))
        : commit(writes, ...rest);
    return opened;
  };
  const { world, a, b } = await pairInSync({ b: { engine }, keys: 2 });
  await world.settle(b.halt());
  for (let n = 1; n <= MISSED; n++) await a.write(`missed/${n}`, `value ${n}`);
  return { world, a, b, store, last: a.ledger.head().index };
}

async function acknowledgedBacklog() {
  const pair = await pairWithBacklog();
  const { world, a, b, store, last } = pair;
  store.isStuck = true;
  await b.restart();
  await world.until('the backlog is acknowledged', async () => (await linkOf(a)).durable_index === last);
  return pair;
}

async function linkOf(primary: Cluster) {
  const [link] = (await primary.status())['secondaries'] as readonly {
    durable_index: number;
    applied_index: number;
  }[];
  assert.ok(link !== undefined);
  return link;
}

test('both sides report the durable and the applied position, and the durable one protects', async () => {
  const { world, a, b, store, last } = await acknowledgedBacklog();
  assert.partialDeepStrictEqual(await a.status(), {
    secondaries: [{ durable_index: last, applied_index: last - MISSED, lag_records: MISSED }],
    protection: { protected: true, unconfirmed_records: 0 },
  });
  assert.partialDeepStrictEqual(await b.status(), {
    last_durable_wal: last,
    last_wal: last - MISSED,
    last_remote_wal: last - MISSED,
    unapplied_records: MISSED,
    lag_records: MISSED,
    if_promoted: { missing_records: 0 },
  });
  store.isStuck = false;
  await world.until('it is applied', async () => (await linkOf(a)).applied_index === last);
  assert.partialDeepStrictEqual(await b.status(), {
    last_remote_wal: last,
    unapplied_records: 0,
    synchronizations: 0,
  });
  assert.ok(await b.inSync(a));
});

test('a promotion applies the backlog first, and is refused while it cannot', async () => {
  const { a, b, store, last } = await acknowledgedBacklog();
  await a.crash();
  await assert.rejects(promote(b, true), /stuck/);
  assert.match(
    (await b.replication.readiness()).summary,
    /can take over: no\. .* apply 10 WAL entries, and that fails: stuck/,
  );
  store.isStuck = false;
  await promote(b);
  assert.equal(await b.read(`missed/${MISSED}`), `value ${MISSED}`);
  assert.partialDeepStrictEqual(await b.status(), {
    last_promotion: { last_index: last, known_lost_records: 0 },
  });
});

test('after a power cut the backlog is applied while the secondary is still sealed', async () => {
  const { world, a, b, store } = await acknowledgedBacklog();
  const head = a.ledger.head();
  const image = store.disk.crashed(() => 0);
  await a.crash();
  await world.settle(b.crash());
  Object.assign(store, { disk: image, isStuck: false });
  await b.boot();
  assert.deepEqual(b.ledger.head(), head);
  await b.unseal(b.rootKey);
});

test('a demotion counts a durable backlog, and the promotion after it loses nothing', async () => {
  const { a, b, store } = await acknowledgedBacklog();
  store.isStuck = false;
  await a.command((replication) => replication.demote());
  await promote(b);
  assert.partialDeepStrictEqual(await b.status(), { last_promotion: { planned: true } });
});

test('a backlog is acknowledged before it is applied', async () => {
  const { world, a, b, last } = await pairWithBacklog();
  const records = await a.ledger.read(last + 1 - MISSED, 1e6);
  const acks: { frame: Frame; applied: number }[] = [];
  await inPlaceOf(a, async (guest, welcome) => {
    for (let frame = await guest.next(); frame !== undefined; frame = await guest.next()) {
      if (frame.kind === 'hello') await guest.send(welcome);
      if (frame.kind === 'ack') acks.push({ frame, applied: b.ledger.head().index });
      if (frame.kind !== 'follow') continue;
      await guest.send({ kind: 'follow-answer', result: 'following', oldest: 1 });
      await guest.send({ kind: 'records', records, head: undefined });
    }
  });
  await b.restart();
  await world.until('an ack arrives', () => acks.length > 0);
  const frame = { kind: 'ack', index: last, unapplied: MISSED };
  assert.deepEqual(acks, [{ frame, applied: last - MISSED }]);
});
