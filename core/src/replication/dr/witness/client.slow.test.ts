import assert from 'node:assert/strict';
import { test } from 'node:test';
import { isPrimary, viewOf, witnessedPair } from '../../../testing/witnessed-pair.ts';

test('both sites report a witness that only reads until a write succeeds, and their test writes leave the record alone', async () => {
  const { a, b, witness, pass } = await witnessedPair();
  const states = () => Promise.all([a, b].map((site) => site.status('auto_failover.witness.state')));
  witness.a.link = witness.b.link = 'read-only';
  await pass(65_000);
  assert.deepEqual(await states(), ['unreachable', 'unreachable']);
  assert.match(viewOf(a).secondaryWitnessError ?? '', /write failed.*no space/);
  assert.match(JSON.stringify(await b.status('verdict')), /no space/);
  witness.a.link = witness.b.link = 'up';
  await pass(4000);
  assert.deepEqual(await states(), ['reachable', 'reachable']);
  assert.deepEqual([viewOf(a).armed, viewOf(a).secondaryWitnessError], [true, undefined]);
  await pass(4000);
  const [record] = witness.a.records;
  await pass(65_000);
  assert.deepEqual([[...witness.a.records][0], witness.a.records.size], [record, 3]);
});

test('a refused claim shows at once, and a test write that hangs does not hold up the next one', async () => {
  const { sites, a, b, witness, pass } = await witnessedPair();
  const swap = witness.b.swap.bind(witness.b);
  witness.b.swap = (name, ...rest) =>
    name.startsWith('check-') ? new Promise(() => undefined) : swap(name, ...rest);
  witness.b.link = 'read-only';
  await sites.settle(a.vault.close());
  await sites.until('refused', () => viewOf(b).witness?.state === 'unreachable');
  witness.b.link = 'up';
  await pass(2000);
  assert.equal(isPrimary(b), true);
});

test('a route that is lost during the probe of a new active node shows as soon as in a read', async () => {
  const { b, witness, pass, restart } = await witnessedPair();
  witness.b.swap = () => {
    witness.b.link = 'down';
    return new Promise(() => undefined);
  };
  await restart(b);
  await pass(6000);
  assert.equal(viewOf(b).witness?.state, 'unreachable');
});
