import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { OperationName } from '@holdfast/api';
import { stage } from '../testing/stage.ts';

const POLICY = { policy: 'path "kv/*" { capabilities = ["read"] }' };
const SETTINGS = ['version', 'modified', 'cas_required', 'closed', 'allow_slashes_in_identity_templates'];
const METADATA_CAS = ['current_metadata_version', 'metadata_cas_required'];

const LATER: readonly (readonly [OperationName, string, readonly string[]])[] = [
  ['read', 'sys/policies/acl/plain', SETTINGS],
  ['read', 'sys/policy/plain', SETTINGS],
  ['read', 'kv/metadata/a', METADATA_CAS],
  ['list', 'kv/detailed-metadata/', METADATA_CAS],
  ['read', 'pki/issuer/default', ['disable_name_checks']],
  ['patch', 'pki/issuer/default', ['disable_name_checks']],
  ['read', 'pki/cert/ca', ['authority_key_id']],
  ['read', 'transit/keys/signer', ['hybrid_public_key']],
  ['read', 'sys/host-info', ['background_jobs']],
];

async function serverAt(apiLevel: string) {
  const { must } = await stage({ config: { apiLevel } });
  for (const [path, type] of Object.entries({ kv: 'kv-v2', pki: 'pki', transit: 'transit' }))
    await must('update', `sys/mounts/${path}`, { type });
  await must('update', 'sys/policies/acl/plain', POLICY);
  await must('update', 'kv/data/a', { data: { a: 1 } });
  await must('update', 'pki/root/generate/internal', { common_name: 'root', key_type: 'ec' });
  await must('update', 'transit/keys/signer', { type: 'ed25519' });
  /** Those of `fields` that the response has, at any depth. */
  const shown = async (operation: OperationName, path: string, fields: readonly string[]) => {
    const text = JSON.stringify(await must(operation, path));
    return fields.filter((field) => text.includes(`"${field}":`));
  };
  return { must, shown };
}

for (const [level, hasLater] of [
  ['1.18.3', false],
  ['1.18.3+ent', false],
  ['1.9.0', false],
  ['1.19.0', true],
  ['2.0.1', true],
] as const)
  test(`at the API level ${level}, responses ${hasLater ? 'have' : 'omit'} the fields that 0.3.0 lacked`, async () => {
    const { shown } = await serverAt(level);
    for (const [operation, path, fields] of LATER)
      assert.deepEqual(await shown(operation, path, fields), hasLater ? fields : [], path);
  });

test('at the first API level, an item shows the later settings that it uses', async () => {
  const { must, shown } = await serverAt('1.18.3');
  assert.deepEqual((await must('read', 'sys/policies/acl/plain'))['data'], { name: 'plain', ...POLICY });
  for (const [name, setting] of Object.entries({
    expiring: { ttl: '1h' },
    guarded: { cas_required: true, cas: -1 },
    slashes: { allow_slashes_in_identity_templates: true },
    wildcards: { allow_wildcards_in_identity_templates: true },
    migrated: { semantics: 'openbao' },
  })) {
    await must('update', `sys/policies/acl/${name}`, { ...POLICY, ...setting });
    assert.deepEqual(await shown('read', `sys/policies/acl/${name}`, SETTINGS), SETTINGS, name);
  }
  await must('update', 'kv/metadata/b', { metadata_cas_required: true });
  assert.deepEqual(await shown('read', 'kv/metadata/b', METADATA_CAS), METADATA_CAS);
  await must('update', 'kv/config', { metadata_cas_required: true });
  assert.deepEqual(await shown('read', 'kv/metadata/a', METADATA_CAS), METADATA_CAS);
  await must('patch', 'pki/issuer/default', { disable_name_checks: true });
  assert.equal((await shown('read', 'pki/issuer/default', ['disable_name_checks'])).length, 1);
});
