import assert from 'node:assert/strict';
import { test } from 'node:test';
import { performanceStatus, Regions } from '../../../testing/regions.ts';
import { DR, PERFORMANCE, type Site } from '../../../testing/sites.ts';

const put = (site: Site, name: string, value = name) => site.write(`kv/data/${name}`, { data: { value } });
const get = async (site: Site, name: string) => (await site.read(`kv/data/${name}`)).at('data.data.value');
const sets = async (site: Site) => (await site.read(`${PERFORMANCE}/stranded`)).rows('data.sets', 'id');

/** Cuts `b` off, runs `lost` on the primary, and promotes `b`. */
async function failOver(
  { regions, a, b }: { regions: Regions; a: Site; b: Site },
  lost: () => Promise<unknown>,
) {
  await regions.separate(a, b);
  await lost();
  await regions.settle(b.write(`${PERFORMANCE}/secondary/promote`));
  regions.network.heal(a.address, b.address);
  await regions.until('a is fenced', async () => Boolean((await performanceStatus(a))('fenced')));
}

test("an old primary's shared writes are kept, exported and put back, and nothing local is among them", async () => {
  const pair = await Regions.joined(async (primary) => {
    await primary.write('sys/auth/approle', { type: 'approle' });
    await primary.write('auth/approle/role/app');
  });
  const { regions, a, b } = pair;
  const secret_id = (await a.write('auth/approle/role/app/secret-id')).text('data.secret_id');
  await failOver(pair, async () => {
    await put(a, 'lost');
    await a.write('auth/token/create');
    await a.write('sys/rotate');
    await put(a, 'both', 'from a');
    await a.write('auth/approle/role/app/secret-id/destroy', { secret_id });
  });
  await put(b, 'both', 'from b');
  assert.equal(
    (await regions.settle(b.read(`${PERFORMANCE}/put-back`))).at('data.awaits_former_primary'),
    true,
  );
  await regions.follow(b, a);
  assert.equal(await get(a, 'lost'), undefined);

  const [id] = await sets(a);
  const exported = await a.read(`${PERFORMANCE}/stranded/${id}/records`);
  assert.ok(exported.rows('data.records', 'key').every((key) => key.startsWith('shared/')));
  assert.match(JSON.stringify(exported.at('data.records')), /from a/);
  assert.match(
    (await a.send('update', `${PERFORMANCE}/put-back/${id}`, { all: true })).text('errors'),
    /only the/,
  );
  const compared = await regions.settle(b.read(`${PERFORMANCE}/put-back/${id}`));
  assert.deepEqual(
    compared.rows('data.writes', 'path', 'state').filter((row) => row.startsWith('kv/')),
    ['kv/data/lost ready', 'kv/data/both conflict'],
  );
  assert.ok(compared.rows('data.writes', 'kind', 'action', 'state').includes('secret-id delete same'));
  await regions.settle(b.write(`${PERFORMANCE}/put-back/${id}`, { all: true }));
  await regions.inStep(b, a);
  assert.deepEqual([await get(a, 'lost'), await get(a, 'both')], ['lost', 'from b']);
  await a.send('delete', `${PERFORMANCE}/stranded/${id}`);
  assert.deepEqual(await sets(a), []);
});

test('a secondary that was ahead of the promoted one keeps those writes, except for what its filter removes', async () => {
  const pair = await Regions.joined((primary) => primary.write('sys/mounts/eu', { type: 'kv' }));
  const { regions, a, b } = pair;
  const c = await regions.addRegion(a, 'c');
  await put(a, 'common');
  await failOver(pair, async () => {
    await put(a, 'ahead');
    await a.write('eu/private', { value: 'filtered' });
    await regions.inStep(a, c);
  });
  await b.write(`${PERFORMANCE}/primary/paths-filter/c`, { mode: 'deny', paths: ['eu/'] });
  await regions.follow(b, c);
  const [id] = await sets(c);
  const compared = await regions.settle(b.read(`${PERFORMANCE}/put-back/${id}`));
  assert.deepEqual(compared.rows('data.writes', 'path', 'state'), ['kv/data/ahead ready']);
  assert.deepEqual([compared.at('data.kept_by'), compared.at('data.complete')], ['c', true]);
  await b.write(`${PERFORMANCE}/primary/paths-filter/c`, { mode: 'deny', paths: ['eu/', 'kv/'] });
  await regions.env.clock.advance(1100);
  assert.deepEqual((await c.read(`${PERFORMANCE}/stranded/${id}`)).at('data.changes'), []);
  assert.deepEqual(await sets(c), [id]);
});

test('a secondary keeps the writes that a DR failover of its primary has lost', async () => {
  const { regions, a, b } = await Regions.joined();
  const c = await regions.add('c');
  await regions.settle(a.write(`${DR}/primary/enable`));
  await regions.enable(a, c);
  await regions.env.clock.advance(3000);
  await regions.part(a, c);
  await put(a, 'ahead');
  await regions.inStep(a, b);
  await regions.settle(a.vault.close());
  await regions.settle(c.operate('promote'));
  await regions.until('b has dropped it', async () => (await get(b, 'ahead')) === undefined);
  await regions.inStep(c, b);
  await regions.settle(c.write(`${DR}/put-back/${await sets(b)}`, { all: true }));
  assert.equal(await get(c, 'ahead'), 'ahead');
});

test('without the WAL an old primary keeps the replaced entries, and a secondary that is only behind keeps nothing', async () => {
  const pair = await Regions.joined();
  const { regions, a, b } = pair;
  const c = await regions.addRegion(a, 'c');
  regions.network.cut(a.address, c.address);
  await put(a, 'common');
  await failOver(pair, () => put(a, 'lost'));
  for (const { vault } of [a, c]) {
    const { ledger } = vault.core.barrier;
    await ledger.truncateBefore(ledger.head().index + 1);
  }
  await regions.follow(b, a);
  await regions.follow(b, c);
  assert.deepEqual(await sets(c), []);
  const compared = await regions.settle(b.read(`${PERFORMANCE}/put-back/${await sets(a)}`));
  assert.deepEqual(compared.rows('data.writes', 'path'), ['kv/data/lost']);
  assert.equal(compared.at('data.complete'), false);
});
