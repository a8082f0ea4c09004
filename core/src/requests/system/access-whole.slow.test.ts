/** Logging in, policies, identity and audit through the whole pipeline. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { auditTo, openNode } from './testing/system-node.ts';

async function node() {
  const { node: made, ask, write } = await openNode();
  const lines: string[] = [];
  let broken = false;
  await auditTo(made, async (line) => {
    if (broken) throw new Error('disk full');
    lines.push(line);
  });

  await write('sys/mounts/secret', { type: 'kv' });
  await write('sys/auth/userpass', { type: 'userpass' });
  const policy = (name: string, hcl: string) => write(`sys/policies/acl/${name}`, { policy: hcl });
  const user = (name: string, body: Record<string, unknown> = {}) =>
    write(`auth/userpass/users/${name}`, { password: 'correct horse', ...body });
  const login = async (name: string, password = 'correct horse') => {
    const { status, body } = await made.ask('update', `auth/userpass/login/${name}`, { body: { password } });
    return { status, body, token: body.auth?.client_token ?? '' };
  };
  const breakDevice = () => {
    broken = true;
  };
  return { ...made, ask, write, policy, user, login, lines, breakDevice };
}

test('a login gives a token with the policies of the user and of its identity', async () => {
  const { ask, write, policy, user, login } = await node();
  await policy('reader', 'path "secret/a" { capabilities = ["read"] }');
  await policy('writer', 'path "secret/*" { capabilities = ["create", "update"] }');
  await user('ann', { token_policies: 'reader', token_ttl: '30m' });
  const first = await login('Ann');
  assert.equal(first.status, 200);
  const { auth } = first.body;
  assert.deepEqual(auth.policies, ['default', 'reader']);
  assert.deepEqual(auth.metadata, { username: 'ann' });
  assert.equal(auth.lease_duration, 1800);
  const entityId = String(auth.entity_id);
  await write('identity/group', { name: 'team', policies: 'writer', member_entity_ids: entityId });
  const second = await login('ann');
  assert.equal(second.body.auth.entity_id, entityId);
  assert.deepEqual(second.body.auth.identity_policies, ['writer']);
  // The group also applies to the earlier token.
  const { token } = first;
  assert.equal((await ask('update', 'secret/b', { token, body: { x: 1 } })).status, 204);
  assert.equal((await ask('read', 'secret/b', { token })).status, 403);
});

test('a wrong password and an unknown user get the same response', async () => {
  const { user, login } = await node();
  await user('ann');
  const wrong = await login('ann', 'nope');
  const unknown = await login('bob', 'nope');
  assert.equal(wrong.status, 400);
  assert.deepEqual(wrong.body.errors, ['invalid username or password']);
  assert.deepEqual([unknown.status, unknown.body], [wrong.status, wrong.body]);
});

test('a changed policy holds for the very next request of a token that carries it', async () => {
  const { ask, write, policy, user, login } = await node();
  await write('secret/a', { x: 1 });
  await user('ann', { token_policies: 'p' });
  const { token } = await login('ann');
  const read = async () => (await ask('read', 'secret/a', { token })).status;
  assert.equal(await read(), 403);
  await policy('p', 'path "secret/*" { capabilities = ["read"] }');
  assert.equal(await read(), 200);
  await policy('p', 'path "secret/*" { capabilities = ["deny"] }');
  assert.equal(await read(), 403);
});

test('a templated policy gives each user a separate path', async () => {
  const { ask, policy, user, login } = await node();
  const { accessor } = (await ask('read', 'sys/auth')).body.data['userpass/'];
  await policy(
    'own',
    `path "secret/{{identity.entity.aliases.${accessor}.name}}/*" { capabilities = ["create", "read"] }`,
  );
  for (const name of ['ann', 'bob']) await user(name, { token_policies: 'own' });
  const ann = (await login('ann')).token;
  const bob = (await login('bob')).token;
  assert.equal((await ask('update', 'secret/ann/x', { token: ann, body: { x: 1 } })).status, 204);
  assert.equal((await ask('read', 'secret/ann/x', { token: ann })).status, 200);
  assert.equal((await ask('read', 'secret/ann/x', { token: bob })).status, 403);
});

test('the default policy lets a token read its own entity and no other', async () => {
  const { ask, user, login } = await node();
  for (const name of ['ann', 'bob']) await user(name);
  const ann = await login('ann');
  const bob = await login('bob');
  const own = `identity/entity/id/${ann.body.auth.entity_id}`;
  assert.equal((await ask('read', own, { token: ann.token })).status, 200);
  assert.equal((await ask('read', own, { token: bob.token })).status, 403);
});

test('tokens of a disabled entity are refused until it is enabled again', async () => {
  const { ask, write, user, login } = await node();
  await user('ann');
  const { token, body } = await login('ann');
  const path = `identity/entity/id/${body.auth.entity_id}`;
  const self = async () => (await ask('read', 'auth/token/lookup-self', { token })).status;
  assert.equal(await self(), 200);
  await write(path, { disabled: true });
  assert.equal(await self(), 403);
  assert.equal((await login('ann')).status, 403);
  await write(path, { disabled: false });
  assert.equal(await self(), 200);
});

test('capabilities-self reports what the next request would be allowed', async () => {
  const { ask, policy, user, login } = await node();
  await policy('p', 'path "secret/+/x" { capabilities = ["read", "list"] }');
  await user('ann', { token_policies: 'p' });
  const { token } = await login('ann');
  const { body } = await ask('update', 'sys/capabilities-self', { token, body: { paths: ['secret/a/x'] } });
  assert.deepEqual(body.data['secret/a/x'], ['list', 'read']);
  assert.deepEqual(body.capabilities, ['list', 'read']);
});

test('every request has a request and a response audit line, without secrets', async () => {
  const { ask, write, user, login, lines } = await node();
  await write('sys/audit/file', { type: 'file', options: { file_path: 'x' } });
  const before = lines.length;
  await user('ann', { password: 'canary-password' });
  const { token } = await login('ann', 'canary-password');
  await login('ann', 'canary-wrong');
  await write('secret/a', { value: 'canary-value' });
  await ask('read', 'secret/a');
  await ask('read', 'secret/a', { token });
  const written = lines.slice(before).map((line) => JSON.parse(line));
  assert.deepEqual(
    written.map(({ type, request, error }) => [type, request.path, error !== undefined]),
    [
      ['request', 'auth/userpass/users/ann', false],
      ['response', 'auth/userpass/users/ann', false],
      ['request', 'auth/userpass/login/ann', false],
      ['response', 'auth/userpass/login/ann', false],
      ['request', 'auth/userpass/login/ann', false],
      ['response', 'auth/userpass/login/ann', true],
      ['request', 'secret/a', false],
      ['response', 'secret/a', false],
      ['request', 'secret/a', false],
      ['response', 'secret/a', false],
      ['request', 'secret/a', true],
      ['response', 'secret/a', true],
    ],
  );
  assert.doesNotMatch(lines.join('\n'), /canary/);
  assert.ok(!lines.join('\n').includes(token));
});

test('the audit line of a first login says that it created the entity', async () => {
  const { write, user, login, lines } = await node();
  await write('sys/audit/file', { type: 'file', options: { file_path: 'x' } });
  await user('ann');
  const created = async () => {
    await login('ann');
    return JSON.parse(lines.at(-1) ?? '').auth.entity_created;
  };
  assert.equal(await created(), true);
  assert.equal(await created(), undefined);
});

test('a request that no device could log has no effect', async () => {
  const { write, lines, breakDevice, barrier } = await node();
  await write('sys/audit/file', { type: 'file', options: { file_path: 'x' } });
  const { body } = await write('sys/audit-hash/file', { input: 'secret/a' });
  assert.match(String(body.data.hash), /^hmac-sha256:[0-9a-f]{64}$/);
  breakDevice();
  const count = lines.length;
  const { index } = barrier.ledger.head();
  const refusedWrite = await write('secret/a', { x: 1 });
  assert.equal(refusedWrite.status, 500);
  assert.equal(lines.length, count);
  assert.equal(barrier.ledger.head().index, index);
});

test('audit devices need sudo', async () => {
  const { ask, tokenWith } = await node();
  const plain = await tokenWith(
    'path "sys/audit*" { capabilities = ["create", "read", "update", "delete"] }',
  );
  const enable = (token: string) =>
    ask('update', 'sys/audit/file', { token, body: { type: 'file', options: { file_path: 'x' } } });
  assert.equal((await enable(plain)).status, 403);
  assert.equal((await ask('read', 'sys/audit', { token: plain })).status, 403);
  const sudo = await tokenWith('path "sys/audit*" { capabilities = ["update", "read", "sudo"] }');
  assert.equal((await enable(sudo)).status, 204);
  assert.deepEqual(Object.keys((await ask('read', 'sys/audit', { token: sudo })).body.data), ['file/']);
});

test('a token is renewed only while its user exists with the same policies', async () => {
  const { ask, write, user, login } = await node();
  await user('ann', { token_policies: 'one,two' });
  const { token, body } = await login('ann');
  const accessor = body.auth.accessor;
  const renewals = async () => [
    await ask('update', 'auth/token/renew-self', { token }),
    await write('auth/token/renew', { token }),
    await write('auth/token/renew-accessor', { accessor }),
  ];
  const allRefused = async (text: string) => {
    const before = (await write('auth/token/lookup', { token })).body.data;
    for (const { status, body: answer } of await renewals()) {
      assert.deepEqual([status, answer.errors], [400, [text]]);
    }
    assert.deepEqual((await write('auth/token/lookup', { token })).body.data, before);
  };
  for (const { status } of await renewals()) assert.equal(status, 200);
  await user('ann', { token_policies: 'two,default,one' });
  for (const { status } of await renewals()) assert.equal(status, 200, 'order and default do not count');
  await user('ann', { token_policies: 'one' });
  await allRefused('failed to renew entry: policies have changed, not renewing');
  await ask('delete', 'auth/userpass/users/ann');
  await allRefused('failed to renew entry: the user no longer exists, not renewing');
});

test('an entity with a reserved system policy cannot log in', async () => {
  const { write, user, login } = await node();
  await user('ann');
  const { body } = await login('ann');
  const id = body.auth.entity_id;
  await write(`identity/entity/id/${id}`, { policies: ['response-wrapping'] });
  const refused = await login('ann');
  assert.equal(refused.status, 400);
  assert.deepEqual(refused.body.errors, ['cannot assign policy "response-wrapping"']);
});

test('a renewal stays within the limits that the mount of the login has now', async () => {
  const { ask, write, user, login } = await node();
  await user('ann');
  const { token } = await login('ann');
  const renewed = async () =>
    (await ask('update', 'auth/token/renew-self', { token, body: { increment: '100h' } })).body.auth[
      'lease_duration'
    ];
  assert.equal(await renewed(), 100 * 3600);
  await write('sys/auth/userpass/tune', { max_lease_ttl: '50h' });
  assert.equal(await renewed(), 50 * 3600);
});

test('a renewal uses the user’s current settings, through every endpoint', async () => {
  const { ask, write, user, login } = await node();
  await user('ann', { token_ttl: '1h' });
  const { token, body } = await login('ann');
  const accessor = body.auth.accessor;
  const renewals = async (increment?: number) => {
    const asked = increment === undefined ? {} : { increment };
    const answers = [
      await ask('update', 'auth/token/renew-self', { token, body: asked }),
      await write('auth/token/renew', { token, ...asked }),
      await write('auth/token/renew-accessor', { accessor, ...asked }),
    ];
    return answers.map((answer) => answer.body.auth.lease_duration);
  };
  const same = (seconds: number) => [seconds, seconds, seconds];
  assert.deepEqual(await renewals(), same(3600));
  await user('ann', { token_ttl: 60 });
  assert.deepEqual(await renewals(), same(60));
  assert.deepEqual(await renewals(600), same(600));
  assert.deepEqual(await renewals(), same(60), 'the user’s TTL counts again without an increment');
  await user('ann', { token_max_ttl: 300 });
  assert.deepEqual(await renewals(600), same(300));
  await user('ann', { token_max_ttl: 0, token_period: 900 });
  assert.deepEqual(await renewals(600), same(900));
  await user('ann', { token_period: 0, token_ttl: 0 });
  assert.deepEqual(await renewals(), same(768 * 3600), 'no setting leaves it to the system');
});

test('audit lines name the caller, the granting policy, and the user of a login', async () => {
  const { ask, write, policy, user, login, tokenWith, lines } = await node();
  await policy('reader', 'path "secret/*" { capabilities = ["read"] }');
  await user('ann', { token_policies: 'reader' });
  const plain = await tokenWith('path "secret/*" { capabilities = ["create", "update"] }');
  await write('sys/audit/file', { type: 'file', options: { file_path: 'x' } });
  const { token, body } = await login('ann');

  const last = () => JSON.parse(lines.at(-1) ?? '');
  const granting = (name: string) => ({
    allowed: true,
    granting_policies: [{ name, namespace_id: 'root', type: 'acl' }],
  });

  const loggedIn = last();
  assert.equal(loggedIn.auth.display_name, 'userpass-ann');
  assert.equal(loggedIn.response.auth.display_name, 'userpass-ann');
  assert.equal(loggedIn.auth.entity_id, body.auth.entity_id);

  await ask('read', 'secret/a', { token });
  assert.deepEqual(last().auth.policy_results, granting('reader'));
  assert.equal(last().request.client_id, body.auth.entity_id);
  assert.equal(last().request.request_uri, '/v1/secret/a');
  await ask('update', 'secret/a', { token, body: { x: 1 } });
  assert.deepEqual(last().auth.policy_results, { allowed: false });
  await ask('update', 'secret/a', { token: plain, body: { x: 1 } });
  assert.equal(last().request.operation, 'create');
  await ask('update', 'secret/a', { token: plain, body: { x: 2 } });
  assert.equal(last().request.operation, 'update');
  await ask('read', 'secret/a');
  assert.deepEqual(last().auth.policy_results, granting('root'));
  // SHA-256 of "root", a zero byte and "root": what Vault writes for every root token.
  assert.equal(last().request.client_id, '0DHqvq2D77kL2/JTPSZkTMJbkFVmUu0TzMi0jiXcFy8=');
});

test('a command that ends a fence reports success, though no audit device works afterwards', async () => {
  const { core, env, become, ask, write, breakDevice, lines } = await node();
  await write('sys/audit/file', { type: 'file', options: { file_path: 'x' } });
  // As in the real server: a fenced cluster has no audit devices in use, and an active one has.
  await core.audit.stop();
  become('fenced');
  breakDevice();
  const replication: Partial<typeof core.replication> = {
    async disable() {
      become('active');
      await core.audit.start();
      return {};
    },
  };
  Object.assign(core.replication, replication);
  const before = lines.length;
  const path = 'sys/replication/dr/primary/disable';
  assert.equal((await ask('update', path, { token: 'batch-dr-token', body: { force: true } })).status, 204);
  assert.equal(lines.length, before);
  assert.ok(env.log.lines.some((line) => JSON.stringify(line).includes(path)));
  // Active again, it refuses before it acts.
  const { status, body } = await write(path, { force: true });
  assert.equal(status, 500);
  assert.deepEqual(body.errors, ['internal error: no audit device logged the request']);
  const told = env.log.lines.filter(({ level }) => level === 'error');
  assert.ok(
    told.every(({ message }) => message !== 'request failed'),
    'the device has its own line',
  );
});
