import assert from 'node:assert/strict';
import { test } from 'node:test';
import { declare, type Endpoint } from '@holdfast/api';
import { validateFields } from './fields.ts';

type Body = Record<string, unknown>;

function check(backend: Endpoint['backend'], path: string, field: string, body: Body) {
  const fields = { [field]: { type: 'any', description: '' } } as const;
  const endpoint = declare({ backend, path, synopsis: '', description: '', fields, operations: {} });
  return validateFields(endpoint, 'update', {}, body, {});
}

const others = (count: number) => Object.fromEntries(Array.from({ length: count }, (_, i) => [`a${i}`, 1]));

test('a restriction under a wrong name is refused', () => {
  for (const [backend, path, field, body] of [
    ['token', 'create', 'policies', { token_policies: 't' }],
    ['token', 'create', 'policies', { policy: 't' }],
    ['token', 'create-orphan', 'ttl', { token_ttl: '1h', ttl: '' }],
    ['token', 'create', 'explicit_max_ttl', { max_ttl: '1h' }],
    ['token', 'create/x', 'explicit_max_ttl', { token_max_ttl: '1h' }],
    ['kv-v2', 'data/x', 'options', { cas: 0 }],
    ['sys', 'mounts/x/tune', 'max_lease_ttl', { max_ttl: '1h' }],
    ['approle', 'role/x', 'token_num_uses', { num_uses: 1 }],
    ['approle', 'role/x', 'token_bound_cidrs', { ...others(9), token_bound_cidr: '10.0.0.0/8' }],
    ['approle', 'role/x', 'token_bound_cidrs', { token_bound_cidrs: [], token_bound_cidr: '10.0.0.0/8' }],
    ['pki', 'roles/x', 'allow_ip_sans', { allow_ip_san: false }],
    ['pki', 'roles/x', 'allow_localhost', { allow_localhos: 'false' }],
  ] as const)
    assert.throws(() => check(backend, path, field, body), { status: 400, message: /did you mean/ }, field);
  for (const name of ['bound_cidrs', 'token_bound_cidrs'])
    assert.throws(() => check('token', 'create', 'ttl', { [name]: '10.0.0.0/8' }), {
      status: 400,
      message: /token role/,
    });
  assert.throws(() => check('pki', 'roles/x', 'ttl', others(201)), { status: 400 });
});

test('a name that loses no restriction, or that a client sends, gets a warning', () => {
  for (const [backend, path, field, body] of [
    ['kv-v2', 'data/x', 'options', { cas: 0, options: {} }],
    ['approle', 'role/x', 'token_ttl', { ttl: '1m', token_ttl: '1m' }],
    ['approle', 'role/x', 'token_ttl', { ttl: 0 }],
    ['token', 'create', 'ttl', { bound_cidrs: [] }],
    ['pki', 'roles/x', 'allow_ip_sans', { allow_ip_san: true }],
  ] as const)
    assert.match(check(backend, path, field, body).warnings.join(), /ignored these unrecognized/);
});
