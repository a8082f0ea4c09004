import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Regions } from '../../../../testing/regions.ts';
import { DR, PERFORMANCE, type Site, Sites } from '../../../../testing/sites.ts';

const rootKeyOf = ({ vault }: Site) => vault.core.barrier.rootKeyInfo().id;

test('a revoked DR secondary is left with a retired root key, and the others get the new one', async () => {
  const { sites, a, b } = await Sites.pair();
  const c = await sites.addSecondary(a, 'c');
  const before = rootKeyOf(a);
  await a.write(`${DR}/primary/secondary-token`, { id: 'unused' });
  await sites.settle(a.write(`${DR}/primary/revoke-secondary`, { id: 'unused' }));
  assert.equal(rootKeyOf(a), before);

  assert.equal((await sites.settle(a.write(`${DR}/primary/revoke-secondary`, { id: 'b' }))).status, 204);
  await sites.inSync(a, c);
  assert.notEqual(rootKeyOf(a), before);
  assert.deepEqual([rootKeyOf(b), rootKeyOf(c)], [before, rootKeyOf(a)]);
});

test('a revoked performance secondary is left with a retired root key', async () => {
  const { regions, a, b } = await Regions.joined();
  const before = rootKeyOf(a);
  await regions.settle(a.write(`${PERFORMANCE}/primary/revoke-secondary`, { id: 'b' }));
  await regions.env.clock.advance(5000);
  assert.notEqual(rootKeyOf(a), before);
  assert.equal(rootKeyOf(b), before);
});

test('a revocation stands where the root key cannot be rotated', async () => {
  const { regions, b } = await Regions.joined();
  await regions.settle(b.write(`${DR}/primary/enable`));
  await regions.enable(b, await regions.add('c'));
  const before = rootKeyOf(b);
  const answer = await regions.settle(b.send('update', `${DR}/primary/revoke-secondary`, { id: 'c' }));
  assert.equal(answer.status, 204);
  assert.deepEqual([rootKeyOf(b), (await b.read(`${DR}/status`)).at('data.known_secondaries')], [before, []]);
});
