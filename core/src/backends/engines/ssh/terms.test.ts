import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Endpoint, Fields } from '@holdfast/api';
import { sshRole, sshSign } from '@holdfast/api/endpoints/ssh';
import { stepMeter } from '../../../base/step-meter.ts';
import type { Json } from '../../../model/logical/request.ts';
import { validateFields } from '../../../requests/kernel/validation/fields.ts';
import { roleOf } from './role.ts';
import { termsOf } from './terms.ts';

function fieldsOf<E extends Endpoint>(endpoint: E, body: Json): Fields<E> {
  return validateFields(endpoint, 'update', { role: 'r' }, body, {}).fields as Fields<E>;
}

function terms(settings: Json, asked: Json, logins = 'a,b') {
  const role = roleOf(fieldsOf(sshRole, { key_type: 'ca', allow_user_certificates: true, ...settings }));
  assert.ok(role.key_type === 'ca');
  const identity = { entity: { id: '1', name: 'alice', metadata: { logins }, aliases: [] }, groups: [] };
  return termsOf({
    role,
    fields: fieldsOf(sshSign, asked),
    displayName: '',
    spend: stepMeter(),
    identity,
    now: 100_000,
    defaultLeaseTtlMs: 60_000,
    maxLeaseTtlMs: 90_000,
  });
}

const NAME = '{{identity.entity.name}}';
const BY_ENTITY = {
  allowed_users: `${NAME},{{identity.entity.metadata.logins}}`,
  allowed_users_template: true,
};

test('templates give the default user, the allowed users and the extensions', () => {
  const role = {
    ...BY_ENTITY,
    allow_commas_in_identity_templates: true,
    default_user: NAME,
    default_user_template: true,
    default_extensions: { login: NAME },
    default_extensions_template: true,
  };
  assert.deepEqual(terms(role, {}), {
    type: 'user',
    principals: ['alice'],
    validAfter: 70,
    validBefore: 160,
    criticalOptions: {},
    extensions: { login: 'alice' },
  });
  assert.deepEqual(terms(role, { valid_principals: 'b, a,b' }).principals, ['a', 'b']);
});

test('a value of an entity never widens a role', () => {
  const root = { valid_principals: 'root' };
  assert.throws(
    () => terms({ ...BY_ENTITY, allowed_users: '{{identity.entity.metadata.logins}}' }, root, '*'),
    /not a valid value/,
  );
  assert.throws(() => terms(BY_ENTITY, root, 'a,root'), /contains a comma/);
  assert.throws(() => terms(BY_ENTITY, root, ' root'), /begins or ends with a space/);
  const byDefault = {
    allowed_users: '*',
    default_user: '{{identity.entity.metadata.logins}}',
    default_user_template: true,
  };
  assert.throws(() => terms(byDefault, {}, 'a,root'), /contains a comma/);
  assert.deepEqual(
    terms({ ...BY_ENTITY, allow_commas_in_identity_templates: true }, root, 'a,root').principals,
    ['root'],
  );
  assert.throws(() => terms(BY_ENTITY, root, ''), /could not be rendered/);
});

test('a certificate without principals needs the consent of its role', () => {
  for (const valid_principals of ['', ' , '])
    assert.throws(() => terms({ allowed_users: 'a' }, { valid_principals }), /empty valid principals/);
  const all = { allowed_users: '*', allowed_domains: '*', allow_host_certificates: true };
  for (const cert_type of ['user', 'host'])
    assert.throws(() => terms(all, { cert_type }), /empty valid principals/);
  assert.deepEqual(terms({ allow_empty_principals: true }, {}).principals, []);
});

test('a subdomain ends in a dot and its domain', () => {
  const role = { allow_host_certificates: true, allowed_domains: 'example.com', allow_subdomains: true };
  const host = (name: string) => terms(role, { cert_type: 'host', valid_principals: name }).principals;
  assert.deepEqual(host('a.example.com'), ['a.example.com']);
  for (const name of ['example.com', 'myexample.com', 'a\0.example.com'])
    assert.throws(() => host(name), { status: 400 });
});

test('empty principals mean the default user, also where the role allows none', () => {
  const role = { allowed_users: 'a', default_user: 'a', allow_empty_principals: true };
  for (const valid_principals of ['', ' , '])
    assert.deepEqual(terms(role, { valid_principals }).principals, ['a']);
});

test('a flag has no value in the certificate, and false does not lift a default critical option', () => {
  const role = {
    default_user: 'u',
    allowed_users: 'u',
    allowed_extensions: '*',
    default_extensions: { 'permit-pty': true, 'permit-user-rc': false, 'own@example.com': true },
    default_critical_options: { 'verify-required': true },
  };
  const { extensions, criticalOptions } = terms(role, { critical_options: { 'verify-required': false } });
  assert.deepEqual(extensions, { 'permit-pty': '', 'own@example.com': 'true' });
  assert.deepEqual(criticalOptions, { 'verify-required': '' });
  assert.throws(() => terms(role, { extensions: { 'permit-pty': 'please' } }), /is a flag/);
});
