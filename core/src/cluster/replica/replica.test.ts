import assert from 'node:assert/strict';
import { describe, it, type TestContext } from 'node:test';
import { utf8 } from '../../base/bytes.ts';
import { Fault } from '../../base/refusal.ts';
import { createScope } from '../../base/scope.ts';
import { testEnv, waitedFor } from '../../base/testing/env.ts';
import { NoFreeSpace } from '../../storage/engine/engine.ts';
import { VolumeDisk } from '../../storage/engine/testing/memory-volume.ts';
import {
  becomeMemberStore,
  isMemberStore,
  openMemberStore,
} from '../../storage/ledger/folder/member-store.ts';
import { openFolderEngine } from '../../storage/ledger/folder/testing/store.ts';
import { DamagedEntry } from '../../storage/ledger/ledger.ts';
import { openLedger } from '../../storage/ledger/open.ts';
import { contents, open, valueAt, write } from '../../storage/ledger/testing/world.ts';
import { Replica } from './replica.ts';
import { MemoryLog } from './testing/memory-log.ts';
import { MemoryMembers } from './testing/memory-peers.ts';

const NEVER = createScope().signal;
const LIMITS = { bytesMax: 64 * 1024, copyBytesMax: 128 * 1024 };

/** The node "a" has had data as a single node, and is active. */
async function threeNodes(t: TestContext, multiplier = 1) {
  const [env, log, members] = [testEnv(), new MemoryLog(), new MemoryMembers()];
  async function start(id: string, disk = new VolumeDisk()) {
    const engine = await openFolderEngine(disk, env);
    const fence = await engine.acquire();
    if (!(await isMemberStore(engine))) {
      const lone = await openLedger(engine, fence, env);
      if (id === 'a') await write(lone, { 'shared/first': '1', 'own/role': 'primary' });
      await lone.close();
      await becomeMemberStore(engine, fence, env);
    }
    const parts = {
      log: log.handle(),
      peers: members.handle(id),
      store: await openMemberStore(engine, fence, env),
    };
    const replica = Replica.start({ ...parts, env, limits: LIMITS, multiplier });
    t.after(() => replica.close());
    const node = {
      ...parts,
      disk,
      replica,
      ledger: await waitedFor(env, replica.openLedger(NEVER)),
      takeOver: async () => node.ledger.write(await replica.acquire()),
      async stepDown() {
        replica.retreat();
        node.ledger = await replica.openLedger(NEVER);
      },
      damage(key: string) {
        for (const [path, table] of disk.tables)
          if (path.endsWith(key.startsWith('own/') ? '/own' : '/data'))
            table.disk.rows.set(key, utf8('damaged'));
      },
    };
    return node;
  }
  const a = await start('a');
  await a.takeOver();
  return { env, log, members, start, a, b: await start('b'), c: await start('c') };
}

describe('a replica', () => {
  it('gives a node that joined by files the own entries and the retained WAL', async (t) => {
    const { a, b } = await threeNodes(t);
    await write(a.ledger, { 'shared/second': '2', 'own/link': 'key' });
    await b.takeOver();
    assert.deepEqual(b.ledger.head(), a.ledger.head());
    assert.deepEqual(await contents(b.ledger, 'own'), { 'own/link': 'key', 'own/role': 'primary' });
    assert.deepEqual(await b.ledger.read(1, 1e6), await a.ledger.read(1, 1e6));
    await assert.rejects(write(a.ledger, { 'shared/late': '3' }), { name: 'FencedError' });
  });

  for (const failing of [0, 2]) {
    it(`reads the next page of a backlog before it has applied the last${failing ? ', and again if that fails' : ''}`, async (t) => {
      const { a, b } = await threeNodes(t);
      const before = b.ledger.head().index;
      for (let n = 0; n < 3; n++) await write(a.ledger, { [`shared/${n}`]: 'x' });
      const read = b.log.read.bind(b.log);
      const applied: number[] = [];
      b.log.read = async (from) => {
        if (applied.push(b.ledger.head().index - before) === failing) throw new Error('no answer');
        return read(from, 1);
      };
      await b.ledger.follow();
      assert.deepEqual(applied, failing ? [0, 0, 1, 1] : [0, 0, 1]);
      assert.deepEqual(b.ledger.head(), a.ledger.head());
    });
  }

  it('reads a backlog once while a standby read waits for its end', async (t) => {
    const { a, b, log } = await threeNodes(t);
    for (let n = 0; n < 8; n++) await write(a.ledger, { [`shared/${n}`]: 'x' });
    const read = b.log.read.bind(b.log);
    const pages: number[] = [];
    b.log.read = (from) => {
      pages.push(from - log.last);
      return read(from, 1);
    };
    const following = b.ledger.follow();
    await b.ledger.catchUp([]);
    assert.deepEqual(b.ledger.head(), a.ledger.head());
    await following;
    assert.deepEqual(
      pages.filter((page) => page > -5),
      [-4, -3, -2, -1, 0],
    );
  });

  it('gives a reader its own copy of a value that came in a Buffer', async (t) => {
    const { log, a, b } = await threeNodes(t);
    await write(a.ledger, { 'own/link': 'key' });
    log.state = { ...log.state, commits: log.state.commits.map((commit) => Buffer.from(commit)) };
    const [value] = await b.ledger.catchUp(['own/link']);
    value?.fill(0);
    assert.equal(await valueAt(b.ledger, 'own/link'), 'key');
  });

  it('learns an unknown outcome from the log', async (t) => {
    const { a } = await threeNodes(t);
    a.log.transit = (call, leg) => {
      if (call === 'append' && leg === 'answer') throw new Fault('the outcome is unknown');
    };
    await assert.rejects(write(a.ledger, { 'shared/unsure': '1' }), /unknown/);
    a.log.transit = () => undefined;
    await a.stepDown();
    await a.takeOver();
    assert.equal(await valueAt(a.ledger, 'shared/unsure'), '1');
  });

  it('ends an idle term whose fence is spent', async (t) => {
    const { env, a, b } = await threeNodes(t);
    await write(a.ledger, { 'shared/second': '2' });
    await b.replica.acquire();
    await env.clock.advance(5000);
    await assert.rejects(a.ledger.advanced(0), { name: 'FencedError' });
  });

  it('keeps no folder of data that a full disk could not stage', async (t) => {
    const { a } = await threeNodes(t);
    const before = [...a.disk.folders];
    a.disk.isFull = true;
    await assert.rejects(a.ledger.stage(), NoFreeSpace);
    assert.deepEqual([...a.disk.folders], before);
  });

  it('takes over on a full disk, and writes when there is free space again', async (t) => {
    const { b, c } = await threeNodes(t);
    b.disk.isFull = true;
    await b.takeOver();
    assert.equal(await valueAt(b.ledger, 'shared/first'), '1');
    await assert.rejects(write(b.ledger, { 'shared/refused': '2' }), NoFreeSpace);
    b.disk.isFull = false;
    await write(b.ledger, { 'shared/later': '3' });
    await c.ledger.follow();
    assert.deepEqual(await contents(c.ledger), { 'shared/first': '1', 'shared/later': '3' });
  });

  it('counts the same WAL as the node before it', async (t) => {
    const { a, b } = await threeNodes(t);
    await write(a.ledger, { 'shared/large': 'x'.repeat(5000) });
    await write(a.ledger, { 'shared/small': 'x' });
    await a.ledger.truncateBefore(2);
    const sizes = (await a.ledger.read(2, 1e9)).map(({ bytes }) => bytes.length);
    await b.takeOver();
    assert.deepEqual(await b.ledger.logSize(5000), { bytes: sizes.reduce((x, y) => x + y), fitsFrom: 3 });
  });

  it('trims the log, and appends nothing while idle', async (t) => {
    const { env, log, a, c } = await threeNodes(t);
    for (let n = 0; n < 5; n++) await write(a.ledger, { [`shared/${n}`]: 'x' });
    await a.ledger.truncateBefore(4);
    await env.clock.advance(5000);
    const { state } = log;
    assert.equal(state.commits.length, 1);
    assert.equal(c.ledger.oldest(), 4);
    await env.clock.advance(20_000);
    assert.equal(log.state, state);
  });

  it('leaves a minority behind the log, but refuses writes before it leaves a majority', async (t) => {
    const { env, start, a, b, c } = await threeNodes(t);
    const large = (n: number) => waitedFor(env, write(a.ledger, { [`shared/${n}`]: 'x'.repeat(40_000) }));
    await c.replica.close();
    for (const n of [1, 2, 3]) await large(n);
    await env.clock.advance(5000);
    await b.replica.close();
    for (const n of [4, 5]) await large(n);
    await assert.rejects(large(6), NoFreeSpace);
    const [b2, c2] = [await start('b', b.disk.crashed()), await start('c', c.disk.crashed())];
    assert.deepEqual([b2.peers.copySources.length, c2.peers.copySources.length], [0, 1]);
    assert.deepEqual(c2.ledger.head(), a.ledger.head());
    await large(6);
  });

  it('swaps by files, and a node that was away fetches them afterwards', async (t) => {
    const { env, start, a, b, c } = await threeNodes(t);
    await c.replica.close();
    const staged = await a.ledger.stage();
    await write(staged, { 'shared/restored': '1', 'own/role': 'secondary' });
    await waitedFor(env, a.ledger.adopt(staged));
    await write(a.ledger, { 'shared/after': '2' });
    const nodes = [a, b, await start('c', c.disk.crashed())];
    await env.clock.advance(2000);
    for (const { ledger, disk } of nodes) {
      assert.deepEqual(await contents(ledger), { 'shared/after': '2', 'shared/restored': '1' });
      assert.equal(await valueAt(ledger, 'own/role'), 'secondary');
      assert.equal([...disk.folders].filter((path) => /^generations\/\d+$/.test(path)).length, 1);
    }
  });

  it('reports no prepared swap once it has applied it', async (t) => {
    const { env, a, b } = await threeNodes(t);
    const adopted = a.ledger.adopt(await a.ledger.stage()).then(async () => {
      const before = b.replica.status()?.prepared;
      await b.ledger.follow();
      return [before !== undefined, a.replica.status()?.prepared, b.replica.status()?.prepared];
    });
    assert.deepEqual(await waitedFor(env, adopted), [true, undefined, undefined]);
  });

  it('refuses a swap that no majority holds, and keeps the old data', async (t) => {
    const { env, a, b, c } = await threeNodes(t);
    for (const { peers } of [b, c]) peers.alterCopy = () => new Uint8Array();
    const staged = await a.ledger.stage();
    await write(staged, { 'shared/restored': '1' });
    await assert.rejects(
      waitedFor(env, a.ledger.adopt(staged)),
      /majority of the Raft voters \("b": the copy from "a" failed/,
    );
    await a.ledger.discard(staged);
    await write(a.ledger, { 'shared/after': '2' });
    await b.takeOver();
    assert.deepEqual(await contents(b.ledger), { 'shared/after': '2', 'shared/first': '1' });
  });

  it('waits longer for a majority with a performance multiplier', async (t) => {
    const { env, members, a } = await threeNodes(t, 10);
    members.isolated.add('a');
    await write(a.ledger, { 'shared/large': 'x'.repeat(LIMITS.bytesMax) });
    const swap = a.ledger.adopt(await a.ledger.stage());
    await env.clock.advance(500);
    const both = Promise.all([swap, write(a.ledger, { 'shared/held': '1' })]);
    await env.clock.advance(50_000);
    members.isolated.clear();
    await assert.doesNotReject(waitedFor(env, both));
  });

  it('refuses a swap before any copy while one live node lacks the space for it', async (t) => {
    const { env, members, a, b, c } = await threeNodes(t);
    const staged = await a.ledger.stage();
    await write(staged, { 'shared/large': 'x'.repeat(100_000) });
    members.spareBytes.set('c', 100_000);
    const copies = () => b.peers.copySources.length + c.peers.copySources.length;
    const before = copies();
    await assert.rejects(
      waitedFor(env, a.ledger.adopt(staged)),
      /needs 1 MiB, and the disk of Raft node "c"/,
    );
    assert.deepEqual([copies(), await contents(a.ledger)], [before, { 'shared/first': '1' }]);
    members.spareBytes.set('c', 300_000);
    await waitedFor(env, a.ledger.adopt(staged));
    await c.ledger.follow();
    assert.deepEqual(Object.keys(await contents(c.ledger)), ['shared/large']);
  });

  it('cancels a refused swap once the log takes commits again', async (t) => {
    const { env, a, b, c } = await threeNodes(t);
    for (const { peers } of [b, c]) peers.alterCopy = () => new Uint8Array();
    const staged = await a.ledger.stage();
    const refused = assert.rejects(a.ledger.adopt(staged), /majority of the Raft voters/);
    await env.clock.advance(1000);
    a.disk.isFull = true;
    await waitedFor(env, refused);
    await a.ledger.discard(staged);
    a.disk.isFull = false;
    await env.clock.advance(5000);
    assert.equal(a.replica.status()?.prepared, undefined);
    assert.equal(b.replica.status()?.problem, undefined);
  });

  for (const event of ['swap', 'trim']) {
    it(`keeps its damaged data when the only copy is from before a ${event}`, async (t) => {
      const { env, a, b, c } = await threeNodes(t);
      c.log.transit = () => Promise.reject(new Fault('etcd does not answer'));
      const target = event === 'swap' ? await a.ledger.stage() : a.ledger;
      await write(target, { 'shared/first': '2', 'shared/large': 'x'.repeat(LIMITS.bytesMax) });
      await waitedFor(env, write(target, { 'shared/acknowledged': '3' }));
      if (event === 'swap') await waitedFor(env, a.ledger.adopt(target));
      await env.clock.advance(5000);
      await a.replica.close();
      b.ledger.integrity.report();
      await env.clock.advance(1000);
      assert.equal(await valueAt(b.ledger, 'shared/acknowledged'), '3');
      assert.match(b.replica.status()?.problem ?? '', /the copy from "c" failed: it is older/);
    });
  }

  it('counts as stale until a new copy is compared with the log', async (t) => {
    const { env, b } = await threeNodes(t);
    b.ledger.onReplace(() => {
      b.log.transit = () => Promise.reject(new Fault('etcd does not answer'));
    });
    b.ledger.integrity.report();
    await env.clock.advance(1000);
    assert.equal(b.ledger.member?.isStale(), true);
  });

  it('does not replace the last intact own entries by a copy', async (t) => {
    const { env, a, b, c } = await threeNodes(t);
    await env.clock.advance(1000);
    await c.replica.close();
    a.damage('own/role');
    b.damage('shared/first');
    await assert.rejects(valueAt(b.ledger, 'shared/first'), DamagedEntry);
    await a.stepDown();
    await env.clock.advance(5000);
    for (const { ledger } of [a, b]) {
      assert.equal(await valueAt(ledger, 'own/role'), 'primary');
      assert.equal(await valueAt(ledger, 'shared/first'), '1');
    }
  });

  it('is repaired when every member has different damage below own/', async (t) => {
    const { env, a, b, c } = await threeNodes(t);
    await write(a.ledger, { 'own/0': '0', 'own/1': '1', 'own/2': '2' });
    const expected = await contents(a.ledger, 'own');
    await waitedFor(env, a.ledger.compact());
    for (const [at, node] of [a, b, c].entries())
      for (const key of [at, `stray-${at}`]) node.damage(`own/${key}`);
    await a.stepDown();
    await env.clock.advance(20_000);
    for (const { ledger, replica } of [a, b, c]) {
      assert.deepEqual(await contents(ledger, 'own'), expected);
      assert.equal(replica.status()?.state, 'complete');
    }
  });

  it('keeps leading, and takes new members, when all have the same damage below own/', async (t) => {
    const { env, start, a, b, c } = await threeNodes(t);
    for (const node of [a, b, c]) node.damage('own/role');
    await env.clock.advance(20_000);
    const d = await start('d');
    assert.equal(a.replica.whyNotLead(), undefined);
    assert.deepEqual(d.ledger.head(), a.ledger.head());
  });

  it('lets another node finish a repair', async (t) => {
    const { start, a, c } = await threeNodes(t);
    const { ledger: source } = await open();
    await write(source, { 'shared/theirs': '1' });
    await write(a.ledger, { 'shared/first': undefined });
    await a.ledger.beginRepair();
    await a.ledger.patch(await source.scan('', 1e6));
    const d = await start('d');
    await d.takeOver();
    await d.ledger.settle(source.head());
    await write(source, { 'shared/theirs': '2' });
    await d.ledger.apply(await source.read(2, 1e6));
    await c.takeOver();
    assert.deepEqual(c.ledger.head(), source.head());
    assert.deepEqual(await c.ledger.read(c.ledger.oldest(), 1e6), await source.read(2, 1e6));
  });

  it('does not lead with damaged data, and replaces it', async (t) => {
    const { env, b } = await threeNodes(t);
    b.damage('shared/first');
    await assert.rejects(valueAt(b.ledger, 'shared/first'), DamagedEntry);
    assert.equal(b.replica.status()?.state, 'damaged');
    await assert.rejects(b.takeOver(), /damaged/);
    await env.clock.advance(1000);
    await b.takeOver();
    assert.equal(await valueAt(b.ledger, 'shared/first'), '1');
  });

  it('finds damage that nobody reads: in an entry, below own/ and in the retained WAL', async (t) => {
    const { env, start, a, b, c } = await threeNodes(t);
    const d = await start('d');
    b.damage('shared/first');
    c.damage('own/role');
    for (const path of [...d.disk.files.keys()].filter((name) => name.includes('wal'))) {
      const bytes = d.disk.bytesOf(path);
      bytes[String.fromCharCode(...bytes).indexOf('shared/first')] = 0;
    }
    await write(a.ledger, { 'own/link': 'key' });
    await write(a.ledger, { 'own/link': 'another key' });
    await env.clock.advance(20_000);
    assert.deepEqual(
      [a, b, c, d].map(({ peers }) => peers.copySources.length),
      [0, 2, 2, 2],
    );
    assert.equal(await valueAt(b.ledger, 'shared/first'), '1');
    assert.equal(await valueAt(c.ledger, 'own/role'), 'primary');
    assert.deepEqual(await d.ledger.read(1, 1e6), await a.ledger.read(1, 1e6));
  });

  it('checks every member on request', async (t) => {
    const { env, members, a, b } = await threeNodes(t);
    b.damage('shared/first');
    members.isolated.add('c');
    const check = async () => a.ledger.member?.checkAll()(5000, NEVER);
    assert.deepEqual(await waitedFor(env, check()), { a: 'intact', b: 'damaged', c: 'unknown' });
    members.isolated.clear();
    await env.clock.advance(1000);
    assert.deepEqual(await waitedFor(env, check()), { a: 'intact', b: 'intact', c: 'intact' });
  });

  it('is repaired when every member has different damage, of which only one knows', async (t) => {
    const { env, a, b, c } = await threeNodes(t);
    await write(a.ledger, { 'shared/0': '0', 'shared/1': '1', 'shared/2': '2' });
    const expected = await contents(a.ledger);
    await waitedFor(env, a.ledger.compact());
    for (const [at, node] of [a, b, c].entries()) node.damage(`shared/${at}`);
    await assert.rejects(valueAt(a.ledger, 'shared/0'), DamagedEntry);
    assert.ok(a.ledger.member?.awaitsCopy());
    await a.stepDown();
    await env.clock.advance(3000);
    for (const { ledger, replica } of [a, b, c]) {
      assert.deepEqual(await contents(ledger), expected);
      assert.equal(replica.status()?.state, 'complete');
    }
  });

  it('gives damage up only when no member can have the entry', async (t) => {
    const { env, members, a, b, c } = await threeNodes(t);
    members.isolated.add('c');
    for (const node of [a, b, c]) {
      node.damage('shared/first');
      await assert.rejects(valueAt(node.ledger, 'shared/first'), DamagedEntry);
    }
    await env.clock.advance(2000);
    assert.deepEqual(a.ledger.member?.untried(), ['c']);
    members.isolated.clear();
    await env.clock.advance(2000);
    assert.deepEqual(a.ledger.member?.untried(), []);
    await a.ledger.reindex(
      () => undefined,
      () => true,
    );
    await write(a.ledger, { 'shared/next': '2' });
    await env.clock.advance(2000);
    assert.deepEqual(await contents(c.ledger), { 'shared/next': '2' });
  });

  it('replaces a store whose last commit a recovery has dropped', async (t) => {
    const { log, start, a, b, c } = await threeNodes(t);
    const { state } = log;
    await write(a.ledger, { 'shared/dropped': '1' });
    await c.ledger.follow();
    await Promise.all([a.replica.close(), c.replica.close()]);
    log.state = state;
    await b.takeOver();
    const { ledger } = await start('c', c.disk.crashed());
    assert.deepEqual(await contents(ledger), { 'shared/first': '1' });
  });

  it('ends a purge only when no other generation is on disk', async (t) => {
    const { env, a } = await threeNodes(t);
    const staged = await a.ledger.stage();
    const purge = a.ledger.compact();
    assert.equal(await Promise.race([purge, env.clock.advance(10_000)]), undefined);
    await a.ledger.discard(staged);
    assert.equal(await waitedFor(env, purge), true);
  });

  it('ends a purge only when every node has compacted', async (t) => {
    const { env, log, start, a, c } = await threeNodes(t);
    await write(a.ledger, { 'shared/first': undefined });
    await c.replica.close();
    const purge = a.ledger.compact();
    assert.equal(await Promise.race([purge, env.clock.advance(10_000)]), undefined);
    const { replica } = await start('c', c.disk.crashed());
    assert.equal(await waitedFor(env, purge), true);
    assert.equal(replica.status()?.compacted, log.state.oldest);
  });
});

describe('a replica with damaged files', () => {
  const rowsOf = (disk: VolumeDisk, table: string) => disk.tables.get(`generations/2/${table}`)?.disk.rows;
  const DAMAGES: Readonly<Record<string, (disk: VolumeDisk) => unknown>> = {
    'no generation': (disk) => [disk.files, disk.tables, disk.folders].map((all) => all.clear()),
    'no WAL': (disk) => disk.files.delete('generations/2/wal-00000001'),
    'damaged epochs': (disk) => rowsOf(disk, 'data')?.set('shared/core/epochs', utf8('damaged')),
  };
  for (const [name, damage] of Object.entries(DAMAGES)) {
    it(`takes a copy after a start with ${name}`, async (t) => {
      const { env, start, a, b } = await threeNodes(t);
      await b.replica.close();
      const disk = b.disk.crashed();
      damage(disk);
      const again = await start('b', disk);
      await env.clock.advance(2000);
      await again.takeOver();
      assert.deepEqual(again.ledger.head(), a.ledger.head());
      assert.equal(await valueAt(again.ledger, 'own/role'), 'primary');
      assert.equal(disk.folders.has('generations/2'), false);
    });
  }
});
