import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ROLE_SETTINGS } from '@holdfast/api/endpoints/pki';
import { pkiWorld } from '../../../testing/backends/pki.ts';

const nulls = (names: readonly string[]) => Object.fromEntries(names.map((name) => [name, null]));

test('null in a patch resets each setting of a role, and leaves the others', async () => {
  const { write, patch, refuses } = await pkiWorld();
  const open = { allow_any_name: true, enforce_hostnames: false, key_usage: ['CertSign'], max_ttl: '1h' };
  await write('roles/r', { ...open, key_type: 'ec', key_bits: 384, allowed_domains: 'a.example' });
  const role = await patch('roles/r', { allow_any_name: null });
  assert.deepEqual([role.allow_any_name, role.max_ttl, role.allowed_domains], [false, 3600, ['a.example']]);
  await refuses('issue/r', { common_name: 'any.example.org' }, /not allowed/);
  assert.deepEqual(await patch('roles/r', nulls(Object.keys(ROLE_SETTINGS))), await write('roles/new', {}));
});

test('null in a patch resets the settings of an issuer', async () => {
  const { read, patch } = await pkiWorld();
  const before = await read('issuer/root');
  const set = { leaf_not_after_behavior: 'permit', usage: 'read-only', ocsp_servers: 'http://o.example' };
  await patch('issuer/root', set);
  assert.deepEqual(await patch('issuer/root', nulls(Object.keys(set))), before);
});
