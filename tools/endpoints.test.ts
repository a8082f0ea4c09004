import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Access, NodeState } from '@holdfast/api';
import { HANDLERS } from '@holdfast/core/node/handlers';
import { declared, handlerBindings, handlerFileOf, misplaced } from './endpoints.ts';

const all = await declared();
const title = (endpoint: { readonly backend: string; readonly path: string }) =>
  `${endpoint.backend} ${endpoint.path}`;

test('a path leads to one file', () => {
  const sys = (path: string) => handlerFileOf({ backend: 'sys', path });
  assert.equal(
    sys('replication/dr/secondary/promote'),
    'core/src/requests/system/replication/dr/secondary.ts',
  );
  assert.equal(sys('replication/performance/lag'), 'core/src/requests/system/replication/lag.ts');
  assert.equal(sys('policies/acl/{name}'), 'core/src/requests/system/policies/acl.ts');
  assert.equal(sys('import/aws-role'), 'core/src/requests/system/import/aws.ts');
  assert.equal(sys('mounts/{path...}/tune'), 'core/src/requests/system/mounts/tune.ts');
  assert.equal(sys('renew/{url_lease_id...}'), 'core/src/requests/system/leases/renew.ts');
  assert.equal(
    handlerFileOf({ backend: 'kv-v2', path: 'data/{path...}' }),
    'core/src/backends/engines/kv-v2/',
  );
  assert.equal(handlerFileOf({ backend: 'userpass', path: 'users' }), 'core/src/backends/auth/userpass/');
});

test('every declaration has its handlers in the file its path names', () => {
  const some = all.filter(({ endpoint }) => title(endpoint) === 'sys policies/acl').slice(0, 1);
  assert.equal(misplaced(some, new Map()).length, 1);
  assert.equal(
    misplaced(some, new Map([['sysPoliciesAcl', ['core/src/requests/system/policy.ts']]])).length,
    1,
  );
  assert.deepEqual(
    misplaced(all, handlerBindings()),
    [],
    'put the handlers of sys/a/b in core/src/requests/system/a/b.ts or a.ts, and those of a backend in its folder; tools/endpoints.ts lists the exceptions',
  );
});

test('what is declared is served, and nothing else is', () => {
  const served = HANDLERS.routes.map(({ endpoint }) => title(endpoint)).sort();
  assert.deepEqual(
    served,
    all.map(({ endpoint }) => title(endpoint)).sort(),
    'an endpoint needs a declaration in api/src/endpoints, and its route in the routes.ts of its folder or in its backend.ts',
  );
  assert.equal(new Set(served).size, served.length, 'a path is declared twice');
});

test('each declared operation has a handler, and each handler is declared', () => {
  for (const { endpoint, handlers } of HANDLERS.routes) {
    assert.deepEqual(Object.keys(handlers).sort(), Object.keys(endpoint.operations).sort(), title(endpoint));
  }
});

test('each operation says who may call it, when, and in plain words what it does', () => {
  const accesses: readonly Access[] = ['unauthenticated', 'login', 'token', 'sudo', 'dr-operation'];
  const known: readonly NodeState[] = [
    'uninitialized',
    'sealed',
    'standby',
    'active',
    'dr-secondary',
    'fenced',
  ];
  const states: readonly string[] = known;
  for (const { endpoint } of all) {
    assert.ok(Object.keys(endpoint.operations).length > 0, `${title(endpoint)}: no operation`);
    assert.ok(endpoint.synopsis !== '' && endpoint.description !== '', `${title(endpoint)}: no help`);
    for (const [operation, { access, states: when = ['active'], summary }] of Object.entries(
      endpoint.operations,
    )) {
      const what = `${title(endpoint)} ${operation}`;
      assert.ok(accesses.includes(access), what);
      assert.ok(when.length > 0 && when.every((state) => states.includes(state)), what);
      assert.equal(new Set(when).size, when.length, what);
      assert.notEqual(summary, '', `${what}: no summary`);
    }
  }
});

test('an operation that needs a token is never offered in a state where no token can exist', () => {
  // Tokens live behind the barrier, and a DR secondary serves its primary's only for DR operations.
  const wrong: string[] = [];
  for (const { endpoint } of all) {
    for (const [operation, { access, states = ['active'] }] of Object.entries(endpoint.operations)) {
      const closed = states.filter((state) => state === 'uninitialized' || state === 'sealed');
      const needsToken = access === 'token' || access === 'sudo' || access === 'login';
      if (needsToken && closed.length > 0)
        wrong.push(`${title(endpoint)} ${operation}: ${closed.join(', ')}`);
    }
  }
  assert.deepEqual(wrong, []);
});

test('every parameter of a path is a field of it, and the other way round', () => {
  for (const { endpoint } of all) {
    const inPath = [...endpoint.path.matchAll(/\{(\w+)(?:\.\.\.)?\}/g)].map((found) => found[1]);
    const fields = Object.entries(endpoint.fields)
      .filter(([, field]) => field.in === 'path')
      .map(([name]) => name);
    assert.deepEqual(fields.sort(), inPath.sort(), title(endpoint));
    for (const [name, field] of Object.entries(endpoint.fields)) {
      assert.notEqual(field.description, '', `${title(endpoint)}: field ${name} has no description`);
    }
  }
});
