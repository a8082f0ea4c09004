/** Real members, on Debian's etcd and on the bundled one. */
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { existsSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, test } from 'node:test';
import { storeAt } from '@holdfast/core/cluster/testing/memory-raft';
import type { StoreStatus } from '@holdfast/core/storage/ledger/member/store-status';
import { until } from '../../../../../tools/cluster/node.ts';
import { needBundledEtcd, needEtcd } from '../../../../../tools/need.ts';
import { etcdCommitLog } from '../../log/commit-log.ts';
import { createLog } from '../../log/format.ts';
import { MemoryCopy, readFiles } from '../../log/testing/copies.ts';
import { findEtcd } from '../find-etcd.ts';
import { openStoppedMember } from '../offline.ts';
import { ENTRY_BYTES } from '../padding.ts';
import { form, isRecovered, type TestNode, testNodes } from '../testing/nodes.ts';

const [debian, bundled] = await Promise.all([
  findEtcd({ HOLDFAST_ETCD: needEtcd() }),
  findEtcd({ HOLDFAST_ETCD: needBundledEtcd() }),
]);

describe('Raft members', { concurrency: 2 }, () => {
  for (const etcd of [debian, bundled]) {
    test(`etcd ${etcd.version}: nodes join, move, are rebuilt and leave`, async (t) => {
      const node = testNodes(t, etcd);
      // The path of c is too long for a socket.
      const [a, b, c] = [await node('a'), await node('b'), await node('c', 'c'.repeat(120))];
      await form(a, b, c);
      await c.put('first');
      assert.equal(statSync(join(b.folder, 'member.json')).mode & 0o777, 0o600);
      assert.equal(readFileSync(`/proc/${b.etcdPid}/environ`, 'utf8').includes('PATH='), false);
      assert.deepEqual(
        [a, b, c].flatMap(({ env }) => env.log.lines.filter(({ level }) => level === 'error')),
        [],
      );

      await t.test('leadership follows the active node', async () => {
        b.member.setActive(true);
        await until('b leads', () => b.leads());
      });

      await t.test('a large commit reaches the others, and its entries are padded', async () => {
        const commit = randomBytes(1000 * ENTRY_BYTES);
        await createLog(b.member.client);
        const log = etcdCommitLog(b.member.client);
        await log.append(1, commit, await log.takeOver(), 'ordinary');
        await until(
          'c has caught up',
          async () => (await c.member.client.status('c')).raftAppliedIndex > 700,
        );
        assert.deepEqual((await etcdCommitLog(c.member.client).read(1, 0, 'latest')).commits, [commit]);
      });

      await t.test('a node sends four copies at once, until its store is closed', async () => {
        const files = [randomBytes(100_000)];
        const exports: MemoryCopy[] = [];
        const exportCopy = async () => {
          const copy = new MemoryCopy(files);
          exports.push(copy);
          return copy;
        };
        const open = () => c.member.replicaPeers.openCopy('a', undefined, t.signal);
        a.member.replicaPeers.serve({ status: () => undefined, exportCopy });
        for (let i = 0; i < 4; i++) assert.deepEqual(await readFiles(await open()), files);
        await assert.rejects(open(), /4 copies already/);
        a.member.replicaPeers.serve(undefined);
        await until('the exports are released', () => exports.every(({ isReleased }) => isReleased));
        await assert.rejects(open(), /store is not open/);
      });

      await t.test('a killed etcd is restarted', async () => {
        process.kill(c.etcdPid, 'SIGKILL');
        await until('etcd has exited', () => c.logged(/etcd exited/));
        await a.sees('a:voter b:voter c:voter');
      });

      await t.test('the node_id of a running node is refused', async () => {
        await assert.rejects((await node('c', 'twin')).join(a), /node_id "c" is in use/);
      });

      await t.test('damaged data is rebuilt from the others, and kept', async () => {
        await c.stop();
        const wal = join(c.folder, 'etcd/member/wal');
        for (const name of readdirSync(wal)) writeFileSync(join(wal, name), 'damaged '.repeat(1000));
        await c.resume();
        await until('the old data is set aside', () => existsSync(join(c.folder, 'etcd.old/member/wal')));
        await a.sees('a:voter b:voter c:voter');
      });

      await t.test('a member with one flipped bit in its database is found, and rebuilt', async () => {
        await c.stop();
        rmSync(join(c.folder, 'etcd.old'), { recursive: true });
        const path = join(c.folder, 'etcd/member/snap/db');
        // In the registry, where the other nodes would take it for a recovery.
        writeFileSync(
          path,
          readFileSync(path, 'latin1').replaceAll('"generation":0', '"generation":1'),
          'latin1',
        );
        await c.resume();
        await until('the old data is set aside', () => existsSync(join(c.folder, 'etcd.old/member/wal')));
        await a.sees('a:voter b:voter c:voter');
        assert.doesNotMatch(readFileSync(join(c.folder, 'member.json'), 'utf8'), /"generation":1/);
      });

      await t.test('a stopping node gives the quorum up when two of three voters are gone', async () => {
        let isLost = false;
        void a.member.quorumLost().then(() => {
          isLost = true;
        });
        await c.stop();
        await b.put('with two voters');
        assert.equal(isLost, false);
        await b.stop();
        await until('the loss is reported', () => isLost);
      });

      await t.test('all nodes move to other addresses at once', async () => {
        await a.stop();
        for (const [at, one] of [a, b, c].entries())
          [one.host, one.seeds] = [`127.0.0.${at + 2}`, ['127.0.0.2']];
        await Promise.all([a.resume(), b.resume(), c.resume()]);
        assert.ok(await c.has('first'));
        await until('all addresses have changed', async () =>
          (await a.member.cluster.servers()).every(({ address }) => !address.startsWith('127.0.0.1:')),
        );
      });

      const again = await node('c', 'again');
      await t.test(
        'a node joins again with an empty directory, and its old credentials stop working',
        async () => {
          await c.stop();
          await again.join(a);
          await a.sees('a:voter b:voter c:voter');
          await c.resume();
          await c.member.removed;
          await assert.rejects(c.member.client.range({ key: Buffer.from('first') }, { timeoutMs: 200 }));
          await c.stop();
        },
      );

      await t.test('a change of voters waits a limited time for the others to apply a swap', async () => {
        let behind = Number.POSITIVE_INFINITY;
        const swapped = storeAt(9, { swapped: 9 });
        const serve = (one: TestNode, status: () => StoreStatus) =>
          one.member.replicaPeers.serve({ status, exportCopy: () => assert.fail() });
        for (const one of [a, again]) serve(one, () => swapped);
        serve(b, () => (behind-- > 0 ? storeAt(8, { prepared: 'x' }) : swapped));
        await assert.rejects(a.member.cluster.remove('c'), /complete copy of the data/);
        behind = 8;
        await a.member.cluster.setVoter('c', false);
        for (const one of [a, b, again]) one.member.replicaPeers.serve(undefined);
      });

      await t.test('a voter is demoted, and the leader removes itself', async () => {
        await a.member.cluster.setVoter('c', false);
        await a.sees('a:voter b:voter c:learner');
        b.member.setActive(true);
        await until('b leads', () => b.leads());
        await b.member.cluster.remove('b');
        assert.equal(b.member.isVoter(), false);
        await b.member.removed;
        await again.put('last');
        await a.sees('a:voter c:learner');
        await assert.rejects(a.member.cluster.remove('a'), /it is the only voter/);
      });

      await t.test('one of two voters stops right after it has removed itself', async () => {
        await a.member.cluster.setVoter('c', true);
        await a.sees('a:voter c:voter');
        await a.member.cluster.remove('a');
        await a.stop();
        await again.put('alone');
      });
    });

    test(`etcd ${etcd.version}: peers.json recovers a lost quorum`, async (t) => {
      const node = testNodes(t, etcd);
      const [a, b, c, d] = [await node('a'), await node('b'), await node('c'), await node('d')];
      await form(a, b, c);
      await d.join(a, 'non-voter');
      await a.sees('a:voter b:voter c:voter d:learner');

      await t.test('a quorum of survivors removes the others', async () => {
        await Promise.all([a.stop(), b.stop(), c.stop(), d.stop()]);
        await Promise.all([a, b].map((one) => one.recover([a, b, d])));
        await until('the quorum is rebuilt', () => isRecovered(a) && isRecovered(b));
        await a.member.cluster.setVoter('d', false);
        await d.resume();
        await a.sees('a:voter b:voter d:learner');
      });

      await t.test('survivors without a quorum continue from the most recent log', async () => {
        await d.stop();
        await a.put('acknowledged');
        // The follower has stored the write, and need not have learned that it was committed.
        process.kill(b.etcdPid, 'SIGKILL');
        process.kill(a.etcdPid, 'SIGKILL');
        await Promise.all([a.stop(), b.stop()]);

        const stopped = await openStoppedMember(b.folder, b.env, etcd);
        const { count } = await stopped.client
          .range({ key: Buffer.from('acknowledged') })
          .finally(stopped.close);
        assert.equal(count, 1);
        await assert.rejects(openStoppedMember(d.folder, d.env, etcd), /does not belong to a voter/);

        await Promise.all([b, d].map((one) => one.recover([b, d])));
        await d.sees('b:voter d:voter');
        await until('the quorum is rebuilt', () => isRecovered(b) && isRecovered(d));
        assert.ok(await d.has('acknowledged'));
      });

      await t.test('a node of the old cluster learns that it was removed', async () => {
        await a.resume();
        await a.member.removed;
        await a.stop();
      });

      await t.test('a non-voter recovers alone, and others join it', async () => {
        await b.member.cluster.setVoter('d', false);
        await b.put('later');
        await b.sees('b:voter d:learner');
        await b.stop();
        await d.stop();
        await d.recover([d]);
        await until('the quorum is rebuilt', () => isRecovered(d));
        assert.ok(await d.has('later'));
        await d.stop();
        await d.resume();
        await d.put('alone');
        await (await node('b', 'again')).join(d);
        await d.sees('b:voter d:voter');
      });
    });
  }

  test('an etcd that failed is tried again while no quorum can replace its data', async (t) => {
    const a = await testNodes(t, debian)('a');
    await a.found();
    await a.put('kept');
    await a.stop();
    // This simulates a transient disk error.
    const stray = join(a.folder, 'etcd/member/wal/0000000000000001-0000000000000001.wal');
    writeFileSync(stray, 'damaged '.repeat(1000));
    await a.resume();
    await until('the damage is logged', () => a.logged(/damaged or missing/));
    rmSync(stray);
    assert.ok(await a.has('kept'));
  });

  test('a peers.json that the cluster has outlived changes nothing', async (t) => {
    const node = testNodes(t, bundled);
    const [a, b, c, d] = [await node('a'), await node('b'), await node('c'), await node('d')];
    await a.found();
    for (const one of [b, d]) await one.join(a, 'non-voter');
    await a.sees('a:voter b:learner d:learner');
    await Promise.all([a.stop(), b.stop(), d.stop()]);
    await a.recover([a, b]);
    await until('the quorum is rebuilt', () => isRecovered(a));
    await c.join(a, 'non-voter');

    await b.recover([a, b]);
    await until('peers.json is refused', () => b.logged(/peers.json is outdated/));
    assert.ok(isRecovered(b));
    assert.deepEqual(
      (await a.member.cluster.servers()).map(({ id }) => id),
      ['a', 'b', 'c'],
    );

    await d.recover([a, d]);
    await d.member.removed;
    assert.ok(existsSync(join(d.folder, 'etcd/member/wal')));
  });

  test('of two nodes that join at once with one node_id, the second is refused', async (t) => {
    const node = testNodes(t, debian);
    const [a, ...twins] = [await node('a'), await node('b'), await node('b', 'twin')];
    await a.found();
    const joins = await Promise.allSettled(twins.map((twin) => twin.join(a, 'non-voter')));
    const refusals = joins.flatMap((one) => (one.status === 'rejected' ? [String(one.reason)] : []));
    assert.equal(refusals.length, 1);
    assert.match(refusals.join(), /node_id "b" is in use/);
  });

  test('a node that gave its member up cannot recover alone', async (t) => {
    const node = testNodes(t, debian);
    const [a, b, x] = [await node('a'), await node('b'), await node('x')];
    await a.found();
    await x.join(a, 'non-voter');
    await a.sees('a:voter x:learner');
    await x.stop();
    await b.join(a, 'non-voter');
    await a.sees('a:voter b:learner x:waiting');
    await x.resume();
    await x.sees('a:voter b:learner x:waiting');
    await x.stop();
    await assert.rejects(x.recover([x]), /this node has no copy of the data/);
  });

  test('an etcd that is two minor versions away is refused at the join and at the start', async (t) => {
    const node = testNodes(t, debian);
    const [a, b] = [await node('a'), await node('b')];
    await a.found();
    b.etcd = bundled;
    await assert.rejects(b.join(a), /"b" has etcd 3\.6\.\d+, but the cluster runs etcd 3\.4/);
    await a.stop();
    a.etcd = bundled;
    await assert.rejects(a.resume(), /one minor version at a time/);
  });
});
