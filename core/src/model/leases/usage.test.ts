import assert from 'node:assert/strict';
import { test } from 'node:test';
import { BackgroundBudget } from '../../base/budget.ts';
import type { Labels } from '../../base/env.ts';
import { USAGE_ROWS_MAX } from '../../base/limits.ts';
import type { Store, Tx } from '../../storage/barrier/store.ts';
import { tokenWorld } from '../tokens/testing/world.ts';
import { ttlBucket } from '../tokens/ttl.ts';
import { countRows, gaugeUsage, LabelledGauges } from './usage.ts';

const never: AbortSignal = new AbortController().signal;

test('the gauges say how many tokens and leases there are, by TTL, policy and method', async () => {
  const world = tokenWorld();
  const { clock, metrics: none } = world.env;
  for (let n = 0; n < 3; n++) await world.create({ policies: ['reader'], ttlMs: 3_600_000 });
  await world.create({ ttlMs: 0, policies: ['root'] });
  const gauges = new Map<string, number>();
  const metrics = {
    ...none,
    gauge: (name: string, value: number, labels: Labels = {}) =>
      void gauges.set([name, ...Object.values(labels)].join(' '), value),
  };
  const labelled = new LabelledGauges(metrics);
  const measure = () => gaugeUsage(world.store, { ...world.env, metrics }, never, labelled);
  await measure();
  assert.deepEqual(Object.fromEntries(gauges), {
    'vault.expire.num_leases': 3,
    'vault.expire.num_irrevocable_leases': 0,
    'vault.token.count root': 4,
    'vault.token.count.by_ttl root 1h': 3,
    'vault.token.count.by_ttl root +Inf': 1,
    'vault.token.count.by_policy root reader': 3,
    'vault.token.count.by_policy root root': 1,
    'vault.token.count.by_auth root token': 4,
    'vault.identity.entity.count root': 0,
    'vault.identity.num_entities': 0,
  });
  await clock.advance(3_600_000);
  await measure();
  assert.equal(gauges.get('vault.token.count.by_policy root reader'), 0, 'what is gone is shown as gone');
  labelled.reset();
  assert.equal(
    gauges.get('vault.token.count.by_policy root root'),
    0,
    'the end of the role leaves no stale series',
  );
});

test('a TTL is counted in the range whose upper end it does not exceed', () => {
  const MINUTE_MS = 60_000;
  assert.deepEqual([1, MINUTE_MS, MINUTE_MS + 1, 60 * MINUTE_MS, 768 * 60 * MINUTE_MS, 0].map(ttlBucket), [
    '1m',
    '1m',
    '10m',
    '1h',
    '+Inf',
    '+Inf',
  ]);
});

/** A fake store with `rows` rows, and timers that only record the pauses. */
function pretended(rows: number) {
  let pauses = 0;
  let read = 0;
  const scan = async (_prefix: string, limit: number, after?: string) => {
    const from = after === undefined ? 0 : Number(after) + 1;
    const page = Array.from({ length: Math.min(limit, rows - from) }, (_, n) => String(from + n));
    read += page.length;
    return page;
  };
  const store = { read: <T>(run: (tx: Tx) => Promise<T>) => run({ scan } as unknown as Tx) } as Pick<
    Store,
    'read'
  >;
  const timers = {
    async sleep() {
      pauses += 1;
    },
  };
  const env = {
    timers,
    budget: new BackgroundBudget(),
    clock: { now: () => 0, monotonic: () => read / 100 },
  };
  return { store, env, pauses: () => pauses, read: () => read };
}

test('every row is counted once, with a pause after each page', async () => {
  for (const rows of [0, 1, 999, 1000, 1001, 2500]) {
    const { store, env, pauses, read } = pretended(rows);
    assert.equal(await countRows(store, env, 'x/', never), rows);
    assert.deepEqual([read(), pauses()], [rows, Math.floor(rows / 1000)], `${rows} rows`);
  }
});

test('counting ends at its bound, however many there are', async () => {
  const { store, env, read } = pretended(3 * USAGE_ROWS_MAX);
  assert.equal(await countRows(store, env, 'x/', never), USAGE_ROWS_MAX);
  assert.equal(read(), USAGE_ROWS_MAX);
});

test('a page that is read again after a conflict counts once', async () => {
  const { store, env } = pretended(1500);
  const twice: Pick<Store, 'read'> = { read: (work) => store.read(work).then(() => store.read(work)) };
  assert.equal(await countRows(twice, env, 'x/', never), 1500);
});
