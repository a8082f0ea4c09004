import assert from 'node:assert/strict';
import { test } from 'node:test';
import { testDevice } from '../../model/audit/testing/device.ts';
import { damageRecord } from '../../storage/ledger/testing/world.ts';
import { get, put } from '../../testing/performance/steps.ts';
import { performanceStatus, Regions } from '../../testing/regions.ts';
import { DR, PERFORMANCE, type Site } from '../../testing/sites.ts';

const root = async (site: Site) => (await performanceStatus(site))('merkle_root');

test('a secondary gets the shared data, and keeps its own tokens', async () => {
  const { regions, a, b } = await Regions.joined((primary) => put(primary, 'before', 'one'));
  await put(a, 'after', 'two');
  await regions.inStep(a, b);
  assert.deepEqual([await get(b, 'before'), await get(b, 'after')], ['one', 'two']);
  assert.equal(await root(b), await root(a));
  assert.equal((await b.send('read', 'kv/data/before', {}, a.keys.root)).status, 403);
  assert.equal((await a.send('read', 'kv/data/before', {}, b.keys.root)).status, 403);
  assert.equal((await b.read('sys/health')).at('replication_performance_mode'), 'secondary');
  await b.write('cubbyhole/mine', { value: 'local' });
});

test("a secondary restarts with the primary's unseal key, and follows a key rotation", async () => {
  const { regions, a, b } = await Regions.joined();
  await b.restart();
  await a.write('sys/rotate');
  await put(a, 'rotated', 'new key');
  await regions.settle(b.write('sys/unseal', { key: a.keys.unseal }));
  await regions.inStep(a, b);
  assert.equal(await get(b, 'rotated'), 'new key');
});

test('a secondary whose position has left the WAL catches up by differences', async () => {
  const { regions, a, b } = await Regions.joined(async (primary) => {
    for (let n = 0; n < 300; n++) await put(primary, `old/${n}`, 'x'.repeat(2000));
  });
  regions.network.cut(a.address, b.address);
  await put(a, 'old/1', 'changed');
  await a.send('delete', 'kv/metadata/old/2');
  const { ledger } = a.vault.core.barrier;
  await ledger.truncateBefore(ledger.head().index + 1);
  await regions.env.clock.advance(5000);
  assert.ok(Number((await performanceStatus(b))('lag_seconds')) >= 5);
  const before = regions.network.bytesBetween(a.address, b.address);
  await regions.reunite(a, b);
  assert.deepEqual([await get(b, 'old/1'), await get(b, 'old/2')], ['changed', undefined]);
  assert.equal(await root(b), await root(a));
  assert.ok(regions.network.bytesBetween(a.address, b.address) - before < 60_000);
});

test('a secondary that needs a damaged WAL entry catches up by differences', async () => {
  const { regions, a, b } = await Regions.joined(undefined, ['rows']);
  regions.network.cut(a.address, b.address);
  for (const name of ['one', 'two', 'three']) await put(a, name, name);
  damageRecord(a.disk, a.vault.core.barrier.ledger.head().index - 1);
  await regions.reboot(a);
  await regions.reunite(a, b);
  assert.equal(await get(b, 'two'), 'two');
});

test('the roles can be exchanged, and tokens stay valid on both clusters', async () => {
  const { regions, a, b } = await Regions.joined();
  await put(a, 'first', 'from a');
  await regions.settle(a.write(`${PERFORMANCE}/primary/demote`));
  await regions.settle(b.write(`${PERFORMANCE}/secondary/promote`));
  await put(b, 'second', 'from b');
  await regions.follow(b, a);
  assert.deepEqual([await get(b, 'first'), await get(a, 'second')], ['from a', 'from b']);
  assert.equal((await performanceStatus(a))('epoch'), 2);
});

test('the link resumes by itself after a DR failover on either side', async () => {
  const { regions, a, b } = await Regions.joined();
  const [c, d] = [await regions.add('c'), await regions.add('d')];
  for (const [primary, secondary] of [
    [a, c],
    [b, d],
  ] as const) {
    await regions.settle(primary.write(`${DR}/primary/enable`));
    await regions.enable(primary, secondary);
  }
  await regions.inStep(a, b);
  await regions.env.clock.advance(3000);
  for (const [lost, promoted] of [
    [a, c],
    [b, d],
  ] as const) {
    await regions.inSync(lost, promoted);
    await regions.settle(lost.vault.close());
    await regions.settle(promoted.operate('promote'));
  }
  await put(c, 'later', 'from c');
  await regions.inStep(c, d);
  assert.equal(await get(d, 'later'), 'from c');
});

test('a revoked secondary is cut off, and a DR token does not activate a performance secondary', async () => {
  const { regions, a, b } = await Regions.joined();
  await a.write(`${PERFORMANCE}/primary/revoke-secondary`, { id: 'b' });
  await put(a, 'secret', 'not for b');
  await regions.env.clock.advance(6000);
  assert.equal(await get(b, 'secret'), undefined);
  assert.match(String((await performanceStatus(b))('problem')), /revoked/);
  await regions.settle(a.write(`${DR}/primary/enable`));
  const token = (await a.write(`${DR}/primary/secondary-token`, { id: 'x' })).text('wrap_info.token');
  const refused = await b.send('update', `${PERFORMANCE}/secondary/update-primary`, { token });
  assert.match(refused.text('errors'), /for another type of replication/);
});

test('health and status name the same mode while the new role is starting', async () => {
  const regions = new Regions();
  const [a, b] = [await regions.add('a'), await regions.add('b')];
  const device = testDevice();
  regions.openAuditDevice = async () => device;
  await a.write('sys/audit/file', { type: 'file', options: { file_path: '/audit.log' } });
  await regions.settle(a.write(`${PERFORMANCE}/primary/enable`));
  const token = await regions.activationToken(a, 'b');
  const modes: unknown[] = [];
  // The secondary opens the replicated device after it has loaded its new role, and before that runs.
  regions.openAuditDevice = async () => {
    modes.push((await b.read('sys/health')).at('replication_performance_mode'));
    modes.push((await performanceStatus(b))('mode'));
    return device;
  };
  await regions.settle(b.write(`${PERFORMANCE}/secondary/enable`, { token }));
  assert.deepEqual(modes.slice(0, 2), ['bootstrapping', 'bootstrapping']);
  assert.equal((await performanceStatus(b))('mode'), 'secondary');
});

test('a token for an ID without a filter warns while a filter has no secondary', async () => {
  const { a } = await Regions.joined();
  const warnings = async (id: string) =>
    (await a.write(`${PERFORMANCE}/primary/secondary-token`, { id })).text('warnings');
  await a.write(`${PERFORMANCE}/primary/paths-filter/us`, { mode: 'deny', paths: ['kv/'] });
  assert.match(await warnings('usa'), /gets every shared mount\. No secondary uses these filters: us\./);
  assert.deepEqual([await warnings('us'), await warnings('asia')], ['null', 'null']);
});
