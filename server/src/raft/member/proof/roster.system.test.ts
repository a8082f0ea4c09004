import assert from 'node:assert/strict';
import { test } from 'node:test';
import { nodeCrypto } from '../../../crypto/node-crypto.ts';
import { newCa, newCredentials, ownPin } from '../identity.ts';
import { removalNotice, withNode } from '../registry.ts';
import { Roster } from '../roster.ts';
import { votersOf } from '../testing/registries.ts';

const crypto = nodeCrypto();
const credentials = await newCredentials(crypto, await newCa(crypto));
const pin = ownPin(crypto, credentials);
const registry = withNode(votersOf('abc'), 'a', { pin });
const next = { ...registry, version: registry.version + 1 };

function newRoster(): Roster {
  return new Roster('never-saved', { ...credentials, format: 1, registry }, crypto);
}

test('a node passes a newer registry on, but not the notice of its removal', () => {
  const [member, removed] = [newRoster(), newRoster()];
  member.learn(next);
  assert.deepEqual(member.newerThan(registry), next);
  removed.learn(removalNotice(next, pin));
  assert.equal(removed.self, undefined);
  assert.equal(removed.newerThan(registry), undefined);
});

test("another node's removal notice does not remove this one", () => {
  const roster = newRoster();
  roster.learn(removalNotice(next, 'b'));
  assert.deepEqual(roster.registry, registry);
});
