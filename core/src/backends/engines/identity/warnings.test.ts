/** Writes that Vault accepts, and that take something away which they do not name. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Json } from '../../../model/logical/request.ts';
import { mfaWorld } from '../../../testing/backends/mfa.ts';
import { Sites } from '../../../testing/sites.ts';

const sites = new Sites();
const site = await sites.add('a');
const { accessor: mount_accessor, enforce } = await mfaWorld(sites, site);
const create = async (path: string, body: Json = {}) =>
  (await site.write(`identity/${path}`, body)).text('data.id');
const warnings = async (path: string, body: Json) =>
  (await site.write(`identity/${path}`, body)).text('warnings');

test('a second alias of a group names the one that it replaces', async () => {
  const alias = { mount_accessor, canonical_id: await create('group', { type: 'external' }) };
  const id = await create('group-alias', { ...alias, name: 'ops' });
  assert.equal(await warnings('group-alias', { ...alias, id, name: 'sre' }), 'null');
  assert.match(await warnings('group-alias', { ...alias, name: 'dev' }), /replaced "sre"/);
});

test('an alias that is created again names the entity and the metadata that it loses', async () => {
  const alias = { mount_accessor, name: 'ann' };
  await create('entity-alias', { ...alias, custom_metadata: { team: 'red' } });
  assert.match(
    await warnings('entity-alias', { ...alias, canonical_id: await create('entity') }),
    /taken from the entity .* custom_metadata was removed/,
  );
});

test('a merge logs lost policies, and a disabled user who gets in again', async () => {
  const from_entity_ids = await create('entity', { policies: 'both,own', disabled: true });
  const to_entity_id = await create('entity', { policies: 'both' });
  assert.equal((await site.write('identity/entity/merge', { from_entity_ids, to_entity_id })).status, 204);
  assert.match(JSON.stringify(sites.env.log.lines), /carry over: own\..*work again/);
});

test('the deletion of a group names the MFA that its members no longer need', async () => {
  const inner = await create('group');
  await enforce('admins', { identity_group_ids: await create('group', { member_group_ids: inner }) });
  const { status, headerWarnings } = await site.send('delete', `identity/group/id/${inner}`);
  assert.match(`${status} ${headerWarnings}`, /^204 .*"admins"/);
});
