/** No operator command on a replaced primary permanently loses an acknowledged write. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { text } from '../../base/bytes.ts';
import { Refusal } from '../../base/refusal.ts';
import { createDefaultMounts } from '../../model/mounts/builtin.ts';
import { mountAt, storeMount } from '../../model/mounts/table.ts';
import {
  activate,
  enable,
  follow,
  healAndFence,
  type Pair,
  pairInSync,
  promote,
  redirect,
} from '../testing/pair.ts';
import type { Cluster } from '../testing/world.ts';

/** a wrote what b never got, was replaced by b, and knows it. */
async function replaced(): Promise<Pair> {
  const pair = await pairInSync();
  const { world, a, b } = pair;
  world.network.cut(a.address, b.address);
  await world.until('b is alone', async () => (await b.status())['connection_state'] !== 'ready');
  await a.write('unseen', 'by b');
  await promote(b);
  await b.write('on-b', 'x');
  await healAndFence(a, b);
  return pair;
}

/** Returns the latest value of each test key in the stranded sets of `cluster`. */
async function kept(cluster: Cluster): Promise<Readonly<Record<string, string>>> {
  const found: Record<string, string> = {};
  for (const { id } of await cluster.replication.strandedSets()) {
    for (let from: number | undefined = 0; from !== undefined;) {
      const page = await cluster.replication.exportStranded(id, { from, limit: 100 }, () => true);
      for (const { key, value } of page.records ?? []) {
        if (key.startsWith('shared/test/') && value !== undefined) found[key.slice(12)] = text(value);
      }
      from = page.next;
    }
  }
  return found;
}

async function refusalOf(command: Promise<unknown>): Promise<Refusal> {
  try {
    await command;
  } catch (error) {
    if (error instanceof Refusal) return error;
    throw error;
  }
  throw new Error('it was not refused');
}

const disable = (cluster: Cluster, force = false) =>
  cluster.command((replication) => replication.disable({ force }));

test('disabling a replaced primary is refused, and the refusal says who serves now', async () => {
  const { a } = await replaced();
  const refusal = await refusalOf(disable(a));
  assert.equal(refusal.status, 400);
  assert.match(
    refusal.message,
    /"b" \(https:\/\/b\.test:8200\) is the primary since [\d: -]+ UTC, in epoch 2/,
  );
  assert.match(refusal.message, /"force"/);
  assert.equal(a.replication.fenced(), true);
  await assert.rejects(a.write('not', 'here'));
  await a.command((replication) => replication.demote());
  assert.match((await refusalOf(disable(a))).message, /"b" .* is the primary since/);
});

test('a healthy primary is still disabled without force', async () => {
  const { a } = await pairInSync();
  const { warnings } = await disable(a);
  assert.equal(warnings?.length, 1);
  assert.deepEqual(await a.status(), { mode: 'disabled' });
});

test('a replaced primary that was forced to serve keeps all its writes when it is enabled as a secondary', async () => {
  const { world, a, b } = await replaced();
  const { warnings } = await disable(a, true);
  assert.match(String(warnings?.[1]), /Two clusters take writes now \(split brain\): this one and "b"/);
  for (let i = 0; i < 5; i++) await a.write(`alone/${i}`, `value ${i}`);
  await enable(b, a);
  assert.equal(await a.read('alone/0'), undefined);
  assert.equal(await a.read('on-b'), 'x');
  const values = Object.fromEntries([0, 1, 2, 3, 4].map((i) => [`alone/${i}`, `value ${i}`]));
  assert.deepEqual(await kept(a), { ...values, unseen: 'by b' });
  assert.equal((await a.status())['stranded_sets'], 1);
  await world.until('b learned of it', async () => {
    const rows = (await b.status())['secondaries'] as readonly { readonly stranded_records: number }[];
    return Number(rows[0]?.stranded_records) >= 6;
  });
});

test("a joining cluster is told what its primary's data will replace", async () => {
  const { world, a, b } = await pairInSync();
  const join = async (cluster: Cluster, id: string) => {
    const token = await a.token(id);
    const { warnings } = await activate(cluster, token);
    return warnings?.slice(1);
  };
  const c = await world.cluster('c');
  assert.deepEqual(await join(c, 'c'), [], 'nobody has put anything into it');
  await disable(b);
  for (let i = 0; i < 3; i++) await b.write(`alone/${i}`, 'b');
  assert.match(
    String(await join(b, 'b-again')),
    /^This cluster holds writes .* 4 WAL entries or more.* are kept/,
  );
  const d = await world.cluster('d');
  await d.barrier.transact(async (tx) => {
    await createDefaultMounts(tx, d.env);
    const cubbyhole = await mountAt(tx, 'mounts', 'cubbyhole/');
    if (cubbyhole !== undefined)
      await storeMount(tx, { ...cubbyhole, path: 'payroll/', uuid: 'p', accessor: 'p' });
  });
  assert.match(
    String(await join(d, 'd')),
    /^All data of this cluster is replaced and NOT kept.* payroll\/, last/,
  );
});

test('a secondary that left its replication set and wrote alone keeps those writes when it is enabled again', async () => {
  const { a, b } = await pairInSync();
  await disable(b);
  await b.write('alone', 'b');
  await a.write('meanwhile', 'a');
  await enable(a, b, 'b-again');
  assert.equal(await b.read('meanwhile'), 'a');
  assert.deepEqual(await kept(b), { alone: 'b' });
});

test('a primary that was disabled and kept writing keeps those writes when it follows its former secondary', async () => {
  const { a, b } = await pairInSync();
  await disable(a);
  await a.write('alone', 'a');
  await promote(b);
  await enable(b, a);
  assert.deepEqual(await kept(a), { alone: 'a' });
});

test('a member of another set with a common history keeps its writes when it is forced to join', async () => {
  const { world, a, b } = await pairInSync();
  await disable(b);
  await b.command((replication) => replication.enablePrimary({ primaryClusterAddr: '' }));
  await b.write('alone', 'b');
  await b.command((replication) => replication.demote());
  const token = await a.token('b-again');
  await redirect(b, { token, force: true });
  b.rootKey = a.rootKey;
  await world.until('b is in sync', () => b.inSync(a));
  assert.deepEqual(await kept(b), { alone: 'b' });
});

test('writes older than the retained WAL are kept entry by entry before the initial sync replaces them', async () => {
  const { a, b } = await replaced();
  await disable(a, true);
  await a.write('seed/1', 'changed on a');
  await a.write('only-on-a', 'x');
  await a.ledger.truncateBefore(a.ledger.head().index);
  await b.ledger.truncateBefore(b.ledger.head().index + 1);
  await enable(b, a);
  const [set] = await a.replication.strandedSets();
  assert.equal(set?.complete, false);
  const found = await kept(a);
  assert.equal(found['seed/1'], 'changed on a');
  assert.equal(found['only-on-a'], 'x');
  assert.equal(found['unseen'], 'by b');
});

test('the successor that a forced promotion stops keeps its writes, whichever way it follows', async () => {
  for (const way of ['demote', 'disable'] as const) {
    const { world, a, b } = await replaced();
    await a.command((replication) => replication.demote());
    const refusal = await refusalOf(promote(a));
    assert.match(refusal.message, /"b" \(https:\/\/b\.test:8200\) was last seen .* is missing here/);
    const { warnings } = await promote(a, true);
    assert.match(
      warnings?.join(' ') ?? '',
      /"b" \(https:\/\/b\.test:8200\) still serves, and stops .* is missing here/,
    );
    assert.equal(
      ((await a.status())['last_promotion'] as { known_lost_records: unknown }).known_lost_records,
      null,
    );
    await world.until('b is fenced', () => b.replication.fenced());
    if (way === 'demote') {
      await b.command((replication) => replication.demote());
      await follow(a, b, 'b-again');
    } else {
      await disable(b, true);
      await b.write('alone', 'b');
      await enable(a, b, 'b-again');
    }
    assert.equal(await a.read('unseen'), 'by b');
    assert.deepEqual(await kept(b), { 'on-b': 'x', ...(way === 'disable' && { alone: 'b' }) });
    await world.close();
  }
});

test('a partially synced cluster that was forced to serve keeps its writes when it follows again', async () => {
  const { world, a, b } = await pairInSync();
  await b.halt();
  await b.boot();
  await b.ledger.beginRepair();
  world.network.cut(a.address, b.address);
  await b.unseal(a.rootKey);
  await promote(b, true);
  await b.write('on-the-partial-sync', 'x');
  await healAndFence(a, b);
  await a.command((replication) => replication.demote());
  await promote(a, true);
  await world.until('b is fenced', () => b.replication.fenced());
  await disable(b, true);
  await b.write('alone', 'b');
  await enable(a, b, 'b-again');
  const found = await kept(b);
  assert.equal(found['on-the-partial-sync'], 'x');
  assert.equal(found['alone'], 'b');
});
