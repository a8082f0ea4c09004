/** `peers.json` with real members and their stores. */
import assert from 'node:assert/strict';
import { rmSync } from 'node:fs';
import { dirname } from 'node:path';
import { describe, test } from 'node:test';
import { Replica } from '@holdfast/core/cluster/replica/replica';
import { openMemberStore } from '@holdfast/core/storage/ledger/folder/member-store';
import type { StandbyLedger } from '@holdfast/core/storage/ledger/standby-ledger';
import { contents, write } from '@holdfast/core/storage/ledger/testing/world';
import { until } from '../../../../../tools/cluster/node.ts';
import { needBundledEtcd } from '../../../../../tools/need.ts';
import { openEmbeddedStore } from '../../../storage/embedded.ts';
import { etcdCommitLog } from '../../log/commit-log.ts';
import { createLog, truncateLog } from '../../log/format.ts';
import { dataFolder } from '../directory.ts';
import { findEtcd } from '../find-etcd.ts';
import { form, isRecovered, type TestNode, testNodes } from '../testing/nodes.ts';
import { BEHIND, CURRENT, writeStores } from '../testing/stores.ts';

const etcd = await findEtcd({ HOLDFAST_ETCD: needBundledEtcd() });
const WAIT_MS_MAX = 60_000;

/** Stops the cluster of `a`, whose store is behind. That of `b` has all four commits. */
async function stopWithLog(a: TestNode, b: TestNode, log: { oldest: number; last: number }): Promise<void> {
  const { client } = a.member;
  await createLog(client);
  await writeStores(a.env, etcdCommitLog(client), { behind: dirname(a.folder), current: dirname(b.folder) });
  await truncateLog(client, log);
  await Promise.all([a.stop(), b.stop()]);
}

/** Returns a function that starts the replica, once the member runs. */
async function openStore(node: TestNode, opened: AsyncDisposableStack): Promise<() => Replica> {
  const { env } = node;
  const engine = await openEmbeddedStore(dirname(node.folder), { type: 'raft', log: env.log });
  opened.defer(() => engine.close());
  node.embedded = engine;
  const store = await openMemberStore(engine, await engine.acquire(), env);
  return () => {
    const { client, replicaPeers: peers } = node.member;
    const replica = Replica.start({ env, store, peers, log: etcdCommitLog(client) });
    return opened.adopt(replica, () => replica.close());
  };
}

async function leading(node: TestNode, replica: Replica): Promise<StandbyLedger> {
  await until('the quorum is rebuilt', () => isRecovered(node));
  const ledger = await replica.openLedger(AbortSignal.timeout(WAIT_MS_MAX));
  await until('the ledger has caught up', () => ledger.catchUp([]).then(Boolean, () => false));
  await ledger.write(await replica.acquire());
  await write(ledger, { 'local/recovered': 'yes' });
  return ledger;
}

describe('a recovery', { concurrency: 2 }, () => {
  test('loses acknowledged writes only after the commit that peers.json names', async (t) => {
    await using opened = new AsyncDisposableStack();
    const node = testNodes(t, etcd);
    const a = await node('a', 'a/raft');
    await a.found();
    await stopWithLog(a, await node('b', 'b/raft'), { oldest: 4, last: 4 });
    const start = await openStore(a, opened);
    await assert.rejects(a.recover([a], 1), /commits 3 to 4 .* add "accept_loss_after": 2 /);
    await a.recover([a], 2);
    assert.deepEqual(await contents(await leading(a, start()), 'shared'), BEHIND);
    assert.ok(a.logged(/dropped acknowledged writes/));
  });

  test('continues from a store that is ahead of the only log', async (t) => {
    await using opened = new AsyncDisposableStack();
    const node = testNodes(t, etcd);
    const [a, b] = [await node('a', 'a/raft'), await node('b', 'b/raft')];
    await form(a, b);
    await stopWithLog(a, b, { oldest: 1, last: 2 });
    rmSync(dataFolder(b.folder), { recursive: true });
    const [startA, startB] = [await openStore(a, opened), await openStore(b, opened)];
    await a.recover([a, b]);
    const replica = startA();
    await b.recover([a, b]);
    startB();
    assert.deepEqual(await contents(await leading(a, replica), 'shared'), CURRENT);
  });
});
