/** Performance standbys on real nodes, with Raft and with PostgreSQL. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { passcodeOf } from '../../../core/src/backends/engines/identity/mfa/testing/passcode.ts';
import { type Site, startRaftCluster } from '../../../tools/cluster/builder.ts';
import { healthOf, until } from '../../../tools/cluster/node.ts';
import { startPostgresqlCluster } from '../../../tools/cluster/postgresql.ts';
import { assertIntact, handOver } from './handover.ts';

const SECRET = 'secret/data/x';
/** With it a node redirects what it does not serve itself. */
const HERE = { headers: { 'x-vault-no-request-forwarding': '1' } };

const READING = { extraConfig: 'disable_performance_standby = false\nrequest_workers = 2' };

async function readsEveryWriteAndRevocation(active: Site, standby: Site): Promise<void> {
  await until('the standby serves reads', async () => (await healthOf(standby.node)) === 473);

  // On a busy machine a catch-up may take too long, and the node then redirects for a moment.
  const read = (token: string) =>
    until('the standby answers itself', async () => {
      const answer = await standby.call('GET', SECRET, undefined, { ...HERE, token });
      return answer.status !== 307 && answer;
    });
  const onWorkers = async () =>
    Number(/^vault_core_worker_served\S* (\d+)/m.exec(await metricsAfterRead(standby))?.[1] ?? 0);
  await until('its request workers serve', async () => (await onWorkers()) > 0);
  const before = await onWorkers();
  for (let n = 0; n < 10; n++) {
    const token = await active.createToken({});
    await (n % 2 === 0 ? active : standby).must('POST', SECRET, { data: { n } });
    assert.deepEqual((await read(token)).json.data?.data, { n });
    await active.must('POST', 'auth/token/revoke', { token });
    assert.equal((await read(token)).status, 403);
  }
  assert.ok((await onWorkers()) > before + 1, 'request workers have served reads');
  assert.equal((await standby.call('POST', SECRET, { data: {} }, HERE)).status, 307);
}

/** A standby passes both phases of a login on, with the header. */
async function spendsPasscodesOnce(active: Site, standby: Site): Promise<void> {
  await active.must('POST', 'sys/auth/people', { type: 'userpass' });
  await active.must('POST', 'auth/people/users/ann', { password: 'p' });
  const logIn = (site: Site, headers = {}) =>
    site.call('POST', 'auth/people/login/ann', { password: 'p' }, { token: '', headers });
  const { entity_id } = (await logIn(standby)).json.auth;
  const { method_id } = (await active.must('POST', 'identity/mfa/method/totp', { issuer: 'i' })).data;
  const { url } = (
    await active.must('POST', 'identity/mfa/method/totp/admin-generate', { method_id, entity_id })
  ).data;
  await active.must('POST', 'identity/mfa/login-enforcement/ann', {
    mfa_method_ids: method_id,
    identity_entity_ids: entity_id,
  });
  const header = { 'x-vault-mfa': `${method_id}:${passcodeOf(url, Date.now())}` };
  assert.match((await logIn(standby, header)).json.auth.client_token, /^hvs/);
  assert.equal((await logIn(active, header)).status, 403);
  const { mfa_request_id } = (await logIn(active)).json.auth.mfa_requirement;
  const mfa_payload = { [method_id]: [passcodeOf(url, Date.now() + 30_000)] };
  await standby.must('POST', 'sys/mfa/validate', { mfa_request_id, mfa_payload }, { token: '' });
}

async function metricsAfterRead(standby: Site): Promise<string> {
  await standby.call('GET', SECRET, undefined, HERE);
  return (await standby.call('GET', 'sys/metrics?format=prometheus', undefined, HERE)).text;
}

async function stopsReading(standby: Site): Promise<void> {
  const alone = await until('the standby has lost its storage', async () => {
    const answer = await standby.call('GET', SECRET, undefined, HERE);
    return answer.status !== 200 && answer;
  });
  assert.ok([307, 503].includes(alone.status), alone.text);
  assert.notEqual(await healthOf(standby.node), 473);
}

test('a Raft standby reads every acknowledged write and revocation, and nothing without a quorum', async (t) => {
  const raft = await startRaftCluster(t, 'reads', 3, { node: () => READING });
  const active = await handOver(raft);
  const [standby, other] = raft.servers.filter((site) => site !== active) as [Site, Site];
  await readsEveryWriteAndRevocation(active, standby);
  await spendsPasscodesOnce(active, standby);
  await until('a version check replaces a storage read', async () =>
    (await metricsAfterRead(standby)).includes('vault_ha_standby_version_check_hit'),
  );
  await assertIntact(raft);
  await Promise.all([active, other].map((site) => site.node.stop('SIGKILL')));
  await stopsReading(standby);
});

test('a PostgreSQL standby reads every acknowledged write and revocation, and nothing without its database', async (t) => {
  const nodes = await startPostgresqlCluster(t, 2, READING);
  const active = await nodes.serving();
  const standby = nodes.servers.find((site) => site !== active) ?? assert.fail();
  await readsEveryWriteAndRevocation(active, standby);
  const metrics = await until('the standby shows its own metrics', async () => {
    const text = await metricsAfterRead(standby);
    return text.includes('vault_ha_standby_catch_up') && text;
  });
  assert.doesNotMatch(metrics, /vault_ha_standby_version_check/);
  await nodes.database.stop('immediate');
  await stopsReading(standby);
});
