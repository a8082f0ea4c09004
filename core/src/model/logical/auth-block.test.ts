import assert from 'node:assert/strict';
import { test } from 'node:test';
import { HOUR_MS, tokenWorld } from '../tokens/testing/world.ts';
import { authBlock } from './auth-block.ts';

test('the auth block has exactly the fields that clients read', async () => {
  const world = tokenWorld();
  const { text, entry } = await world.create({ policies: ['b', 'default'], entityId: 'e1', numUses: 3 });
  assert.deepEqual(authBlock(text, entry, ['b', 'a', 'a']), {
    client_token: text,
    accessor: entry.accessor,
    policies: ['a', 'b', 'default'],
    token_policies: ['b', 'default'],
    identity_policies: ['a', 'b'],
    metadata: null,
    lease_duration: 3600,
    renewable: true,
    entity_id: 'e1',
    token_type: 'service',
    orphan: true,
    mfa_requirement: null,
    num_uses: 3,
  });
});

test('without identity policies that field is absent, also when the token refuses them', async () => {
  const world = tokenWorld();
  const plain = await world.create();
  assert.equal('identity_policies' in authBlock(plain.text, plain.entry, []), false);
  const refusing = await world.create({ noIdentityPolicies: true });
  const block = authBlock(refusing.text, refusing.entry, ['a']);
  assert.deepEqual([block.policies, 'identity_policies' in block], [['default'], false]);
});

test('the duration is the granted one, and 0 for a token that never expires', async () => {
  const world = tokenWorld();
  const { entry } = await world.create({ ttlMs: HOUR_MS });
  assert.equal(authBlock('', entry, [], 60_000).lease_duration, 60);
  const root = await world.create({ policies: ['root'], ttlMs: 0 });
  assert.equal(authBlock('', root.entry, []).lease_duration, 0);
});
