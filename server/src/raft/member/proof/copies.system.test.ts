/** Copies of the directories of real members, beside the cluster that they were taken from. */
import assert from 'node:assert/strict';
import { existsSync, rmSync } from 'node:fs';
import { describe, type TestContext, test } from 'node:test';
import { until } from '../../../../../tools/cluster/node.ts';
import { needEtcd } from '../../../../../tools/need.ts';
import { isolationFile, readState } from '../directory.ts';
import { findEtcd } from '../find-etcd.ts';
import { form, isRecovered, type TestNode, testNodes } from '../testing/nodes.ts';

const etcd = await findEtcd({ HOLDFAST_ETCD: needEtcd() });
const WHOLE = 'a:voter b:voter c:voter';

const stop = (...nodes: TestNode[]) => Promise.all(nodes.map((node) => node.stop()));
const resume = (...nodes: TestNode[]) => Promise.all(nodes.map((node) => node.resume()));
const isIsolated = (node: TestNode) => existsSync(isolationFile(node.folder));
const isShutOut = (node: TestNode) =>
  assert.rejects(node.member.client.range({ key: Buffer.from('first') }, { timeoutMs: 500 }));

async function recover(...nodes: TestNode[]): Promise<void> {
  await Promise.all(nodes.map((node) => node.recover(nodes)));
  await until('the quorum is rebuilt', () => nodes.every(isRecovered));
}

async function production(t: TestContext) {
  const node = testNodes(t, etcd);
  const [a, b, c] = [await node('a'), await node('b'), await node('c')];
  await form(a, b, c);
  await a.put('first');
  for (const one of [b, c]) await one.sees(WHOLE);
  let copies = 0;
  /** At the same port of another host, where a search finds it. */
  const copyOf = async (original: TestNode, id = original.id) =>
    Object.assign((await node(id, `copy-${++copies}`)).copyFrom(original), {
      host: '127.0.0.2',
      port: original.port,
    });
  const addresses = async () => (await a.member.cluster.servers()).map(({ address }) => address).sort();
  const isUnharmed = async () => {
    await a.put('later');
    await a.sees(WHOLE);
    assert.deepEqual(await addresses(), [a, b, c].map(({ address }) => address).sort());
    assert.equal(await a.has('of the copy'), false);
    assert.equal([a, b, c].some(isIsolated), false);
  };
  return { node, a, b, c, copyOf, addresses, isUnharmed };
}

describe('copies of Raft members', { concurrency: 2 }, () => {
  test('outdated copies do not touch their cluster', async (t) => {
    const { node, a, b, c, copyOf, isUnharmed } = await production(t);
    await stop(a, b, c);
    const [ofA, ofB, ofC] = [await copyOf(a), await copyOf(b), await copyOf(c)];
    for (const one of [a, b, c]) one.seeds = ['127.0.0.2'];
    await resume(a, b, c);
    await isUnharmed();

    await t.test('beside its original a copy is isolated, also with the same cluster_addr', async () => {
      for (const advertised of [undefined, c.address]) {
        const copy = Object.assign(await copyOf(ofC), { advertised });
        await copy.resume();
        assert.ok(isIsolated(copy));
        await isShutOut(copy);
        await isUnharmed();
        await copy.stop();
      }
    });

    await t.test('copies of all nodes form a cluster of their own, and remove only each other', async () => {
      const [x, y, z] = [await copyOf(ofA), await copyOf(ofB), await copyOf(ofC)];
      for (const one of [x, y]) await one.recover([x, y, z]);
      await until('the quorum is rebuilt', () => isRecovered(x) && isRecovered(y));
      await x.put('of the copy');
      await z.recover([x, y, z]);
      await x.sees(WHOLE);
      await x.member.cluster.remove('c');
      await isUnharmed();
      await stop(x, y, z);
    });

    await t.test(
      'a copy does not replace its stopped original, also after a restart of the others',
      async () => {
        await stop(a, b, c);
        await resume(a, b);
        const copy = await copyOf(ofC);
        await copy.resume();
        await until('the copy is refused', () => copy.logged(/does not accept this node/));
        await isShutOut(copy);
        await copy.stop();
        const twin = Object.assign(await copyOf(ofC), { advertised: c.address });
        await twin.resume();
        // Without a leader, a searches its seeds and finds the twin.
        await b.stop();
        await until('the address is reported', () =>
          /does not respond at its cluster_addr/.test(JSON.stringify(a.env.log.lines)),
        );
        await b.resume();
        await a.put('without c');
        await isShutOut(twin);
        await twin.stop();
      },
    );

    await t.test(
      'a copy that recovers beside a quorum is isolated, as are the nodes that join it',
      async () => {
        const [copy, d] = [await copyOf(ofC, 'a'), await node('d')];
        await recover(copy);
        await copy.put('of the copy');
        await d.join(copy, 'non-voter');
        await copy.sees('a:voter d:learner');
        assert.ok(isIsolated(copy) && isIsolated(d));
        assert.equal((await readState(copy.folder)).format, 2);
        await stop(copy, d);
        rmSync(isolationFile(copy.folder));
        await copy.resume();
        assert.equal((await readState(copy.folder)).format, 1);

        // Without a quorum, a looks for c on the host of the copy.
        await stop(a, b);
        a.env.log.lines.length = 0;
        await a.resume();
        await until('the copy is refused', () => a.logged(/refused a copy/));
        await resume(b, c);
        await isUnharmed();
        await copy.stop();
      },
    );

    await t.test(
      'a node whose peers.json moves running nodes does not start, and is not isolated',
      async () => {
        await c.stop();
        const [x, y, z] = [await copyOf(ofA), await copyOf(ofB), await copyOf(c)];
        await assert.rejects(z.recover([x, y, z]), /stop them first/);
        assert.equal(isIsolated(z), false);
        await c.resume();
        await isUnharmed();
      },
    );

    await t.test('an old image on the original node catches up', async () => {
      await c.stop();
      await c.copyFrom(ofC).resume();
      await isUnharmed();
      await b.stop();
      assert.ok(await c.has('without c'));
    });
  });

  test('a current copy of a stopped node is a move, and the original can return', async (t) => {
    const { a, b, c, copyOf, addresses, isUnharmed } = await production(t);
    const moved = async () => {
      await c.stop();
      const copy = await copyOf(c);
      await copy.resume();
      await until('the address is known', async () => (await addresses()).includes(copy.address));
      await a.sees(WHOLE);
      return copy;
    };
    const returns = async () => {
      await until('the address is known', async () => (await addresses()).includes(c.address));
      await isUnharmed();
      await c.sees(WHOLE);
    };

    await t.test('the original waits for the copy to stop, and gets a new member', async () => {
      const copy = await moved();
      const before = (await readState(c.folder)).data?.memberId;
      await c.resume();
      await until('the copy is refused', () => c.logged(/does not accept this node/));
      await isShutOut(c);
      await copy.stop();
      await returns();
      assert.notEqual((await readState(c.folder)).data?.memberId, before);
    });

    await t.test('a copy that recovers alone at the recorded address removes no quorum', async () => {
      const copy = await moved();
      await copy.stop();
      await a.put('without c');
      await recover(copy);
      await copy.put('of the copy');
      await copy.stop();
      // As if it had recovered behind a firewall.
      rmSync(isolationFile(copy.folder));
      await copy.resume();
      const knowsFork = async ({ folder }: TestNode) =>
        Object.values((await readState(folder)).seen ?? {}).some(({ forked }) => forked);
      await until('the fork is known', async () => (await knowsFork(a)) && knowsFork(b));
      await stop(a, b);
      await resume(a, b, c);
      await returns();
      await copy.stop();
    });

    await t.test(
      'a survivor that moved a day ago removes a majority that returns with a leader',
      async () => {
        const survivor = await moved();
        await survivor.sees(WHOLE);
        await stop(a, b, survivor);
        const { clock } = survivor.env;
        clock.setNow(clock.now() + 24 * 3_600_000);
        await recover(survivor);
        await survivor.stop();
        await resume(a, b);
        await a.put('of the former majority');
        await survivor.resume();
        const isRemoved = async ({ folder }: TestNode) => (await readState(folder)).former !== undefined;
        await until('the nodes are removed', async () => (await isRemoved(a)) && isRemoved(b));
      },
    );
  });

  test('peers.json recovers disks on machines with new node IDs', async (t) => {
    const { a, b, c, copyOf } = await production(t);
    await stop(a, b, c);
    const [x, y] = [await copyOf(a, 'x'), await copyOf(b, 'y')];
    await assert.rejects(x.resume(), /belongs to node "a"/);
    await assert.rejects(c.recover([c, x]), /"x" is not a node of this cluster, whose nodes are a, /);
    await recover(x, y);
    await x.sees('x:voter y:voter');
    await stop(x, y);
    const z = await copyOf(y, 'z');
    await recover(z);
    await z.stop();
    await z.resume();
    assert.ok(await z.has('first'));
    await z.sees('z:voter');
    assert.equal([x, y, z].some(isIsolated), false);
  });
});
