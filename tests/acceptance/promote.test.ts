/** Promotion after the loss of the primary. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { activate, startPair, startSite } from '../../tools/cluster/builder.ts';
import { until } from '../../tools/cluster/node.ts';
import { settled } from '../../tools/cluster/settled.ts';
import { W3 } from './warnings.ts';

test('after the loss of the primary everything works on the promoted cluster', async (t) => {
  const { a, b } = await startPair(t);
  await a.must('POST', 'sys/auth/userpass', { type: 'userpass' });
  await a.putPolicy('app', 'path "secret/data/*" { capabilities = ["create", "read", "update"] }');
  await a.must('POST', 'auth/userpass/users/ann', { password: 'correct horse', token_policies: 'app' });
  const login = await a.logIn('auth/userpass/login/ann', { password: 'correct horse' });
  const brief = (await a.must('POST', 'auth/token/create', { ttl: '6s', policies: ['app'] })).auth;
  await a.must('POST', 'cubbyhole/mine', { value: 'kept' });
  await a.put('x', 'before');
  await settled(a, b);
  const setId = (await b.drStatus()).cluster_id;
  const dead = await a.must('GET', 'sys/health', undefined, { token: '' });
  await a.node.stop('SIGKILL');

  const operation = await b.operationToken();
  const answer = await b.promote(operation);
  assert.equal(answer.data, null);
  assert.equal(answer.warnings[0], W3);
  const status = await b.drStatus();
  assert.deepEqual(
    [status.mode, status.state, status.cluster_id, status.known_secondaries],
    ['primary', 'running', setId, []],
  );
  const health = await b.must('GET', 'sys/health', undefined, { token: '' });
  assert.notEqual(health.cluster_id, dead.cluster_id);

  assert.equal(await b.get('x'), 'before');
  assert.equal(await b.get('x', login.client_token), 'before');
  assert.equal((await b.read('cubbyhole/mine')).value, 'kept');
  assert.equal(
    (await b.logIn('auth/userpass/login/ann', { password: 'correct horse' })).policies.includes('app'),
    true,
  );
  const lookup = await b.read('auth/token/lookup-self', login.client_token);
  assert.equal(lookup.accessor, login.accessor);
  assert.ok(lookup.ttl > 0 && lookup.ttl <= login.lease_duration);
  await until('the short lease ends on the new primary', async () => {
    const left = await b.call('GET', 'auth/token/lookup-self', undefined, { token: brief.client_token });
    return left.status === 403;
  });
  const leases = await b.must('LIST', 'sys/leases/lookup/auth/userpass/login/ann');
  assert.ok(leases.data.keys.length >= 1);
  assert.equal((await b.put('x', 'after')).status, 200);

  // The operation token expired with the promotion, and is still invalid when the cluster is a secondary again.
  await b.must('POST', 'sys/replication/dr/primary/demote', {});
  const order = (dr_operation_token: string) =>
    b.tryOperation('sys/replication/dr/secondary/promote', dr_operation_token);
  const spent = await order(operation);
  assert.deepEqual([spent.status, spent.json.errors], [403, ['permission denied']]);
  assert.equal((await order(await b.operationToken())).status, 200);
});

test('promotion is refused while the initial sync has not finished', async (t) => {
  // Slow enough that the sync is still running when it is checked.
  const extraConfig = 'replication { sync_bytes_per_second = "512KiB" }';
  const [a, b] = await Promise.all([startSite(t, 'a'), startSite(t, 'b', { extraConfig })]);
  await a.mountSecrets();
  const value = 'x'.repeat(200_000);
  for (let i = 0; i < 20; i++) await a.put(`big/${i}`, value);
  const token = await a.activationToken('secondary');
  await activate(a, b, token);
  // Until the data has arrived, its own keys and tokens are still valid.
  const good = await b.operationToken();
  const answer = await b.tryOperation('sys/replication/dr/secondary/promote', good, { force: true });
  assert.equal(answer.status, 503);
  assert.match(answer.json.errors[0], /^replication is still catching up: the initial sync has not finished/);
  assert.equal((await b.drStatus()).mode, 'bootstrapping');
  b.useKeysOf(a);
  await settled(a, b);
});

test('a promoted cluster says when it lost nothing, and a second promotion is refused', async (t) => {
  const { a, b } = await startPair(t);
  await a.put('x', 1);
  await settled(a, b);
  const token = await b.operationToken();
  await a.node.stop('SIGKILL');
  const answer = await b.promote(token);
  assert.deepEqual(answer.warnings, [W3]);
  const again = await b.tryOperation('sys/replication/dr/secondary/promote', token);
  assert.deepEqual([again.status, again.json.errors], [400, ['Not a DR secondary.']]);
});
