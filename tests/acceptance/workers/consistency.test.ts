/** Clients on different request workers see one server. The checks use only what clients and operators can see. */
import assert from 'node:assert/strict';
import { after, test } from 'node:test';
import type { Answer } from '../../../tools/cluster/api.ts';
import { until } from '../../../tools/cluster/node.ts';
import { auditLines, type Client, connectClients, metricsOf, startWithWorkers } from './server.ts';

const site = await startWithWorkers(
  { after },
  { extraConfig: 'user_lockout "approle" {\n lockout_threshold = "3"\n}' },
);
const clients = await connectClients({ after }, site);
const READER = { policy: 'path "secret/*" { capabilities = ["read"] }' };
await site.must('PUT', 'sys/policies/acl/reader', READER);
await site.must('POST', 'secret/data/fixed', { data: { value: 1 } });

function clientAt(turn: number): Client {
  return clients[turn % clients.length] ?? assert.fail();
}

function byAll(...call: Parameters<Client>): Promise<Answer[]> {
  return Promise.all(clients.map((client) => client(...call)));
}

async function statusesOf(...call: Parameters<Client>): Promise<readonly number[]> {
  return [...new Set((await byAll(...call)).map(({ status }) => status))];
}

async function tokenBy(client: Client, fields: object = {}): Promise<string> {
  return (await client('POST', 'auth/token/create', { policies: ['reader'], ...fields })).json.auth
    .client_token;
}

test('a read that starts after a write was acknowledged returns that write or a later one', async () => {
  const before = (await metricsOf(site)).sum('vault_core_worker_served');
  const WRITES = 40;
  const acknowledged = clients.map(() => 0);
  let requests = 0;
  // Each client writes its own key, and reads those of the others in between.
  await Promise.all(
    clients.map(async (client, own) => {
      const seen = clients.map(() => 0);
      for (let value = 1; value <= WRITES; value++) {
        assert.equal((await client('POST', `secret/data/register-${own}`, { data: { value } })).status, 200);
        acknowledged[own] = value;
        for (const other of clients.keys()) {
          const least = Math.max(acknowledged[other] ?? 0, seen[other] ?? 0);
          const found = (await client('GET', `secret/data/register-${other}`)).json.data?.data.value ?? 0;
          assert.ok(found >= least, `client ${own} read ${found} of key ${other} after ${least}`);
          seen[other] = found;
        }
        requests += 1 + clients.length;
      }
    }),
  );
  const served = (await metricsOf(site)).sum('vault_core_worker_served') - before;
  assert.ok(served > requests / 2, `workers served only ${served} of ${requests} requests`);
});

test('a deletion and a new key show in every list at once', async () => {
  for (let turn = 0; turn < 8; turn++) {
    await clientAt(turn)('POST', `secret/data/listed/k${turn}`, { data: { turn } });
    await clientAt(turn + 1)('DELETE', `secret/metadata/listed/k${turn - 1}`);
    for (const { json } of await byAll('LIST', 'secret/metadata/listed'))
      assert.deepEqual(json.data.keys, [`k${turn}`]);
  }
});

test('a revoked token and a changed policy take effect on every worker at once', async () => {
  for (let turn = 0; turn < 12; turn++) {
    const token = await tokenBy(clientAt(turn));
    assert.deepEqual(await statusesOf('GET', 'secret/data/fixed', undefined, token), [200]);
    await clientAt(turn + 1)('POST', 'auth/token/revoke', { token });
    assert.deepEqual(await statusesOf('GET', 'secret/data/fixed', undefined, token), [403]);
  }
  const token = await tokenBy(clientAt(0));
  for (let turn = 0; turn < 4; turn++) {
    assert.deepEqual(await statusesOf('GET', 'secret/data/fixed', undefined, token), [200]);
    await clientAt(turn)('DELETE', 'sys/policies/acl/reader');
    assert.deepEqual(await statusesOf('GET', 'secret/data/fixed', undefined, token), [403]);
    await clientAt(turn)('PUT', 'sys/policies/acl/reader', READER);
  }
});

test('a check-and-set race has one winner', async () => {
  for (let cas = 0; cas < 20; cas++) {
    const answers = await Promise.all(
      clients.map((client, value) =>
        client('POST', 'secret/data/race', { options: { cas }, data: { value } }),
      ),
    );
    assert.deepEqual(answers.map(({ status }) => status).sort(), [200, 400, 400, 400]);
    const { data } = (await clientAt(cas)('GET', 'secret/data/race')).json;
    assert.deepEqual([data.metadata.version, answers[data.data.value]?.status], [cas + 1, 200]);
  }
});

test('a token is used exactly as often as it allows', async () => {
  for (const uses of [1, 2, 3, 5, 7]) {
    const token = await tokenBy(clientAt(uses), { num_uses: uses });
    const rounds = await Promise.all(
      [1, 2, 3].map(() => byAll('GET', 'secret/data/fixed', undefined, token)),
    );
    assert.equal(rounds.flat().filter(({ status }) => status === 200).length, uses);
  }
});

test('a rate limit counts the requests of all workers', async () => {
  await site.must('POST', 'sys/quotas/rate-limit/few', { path: 'secret/', rate: 6, interval: '1h' });
  const rounds = await Promise.all([1, 2, 3, 4].map(() => byAll('GET', 'secret/data/fixed')));
  await site.must('DELETE', 'sys/quotas/rate-limit/few');
  const count = (status: number) => rounds.flat().filter((answer) => answer.status === status).length;
  assert.deepEqual([count(200), count(429)], [6, 10]);
});

test('failed logins on different workers add up to a lockout', async () => {
  await site.must('POST', 'sys/auth/approle', { type: 'approle' });
  await site.must('POST', 'auth/approle/role/app', { token_policies: 'reader' });
  const { role_id } = await site.read('auth/approle/role/app/role-id');
  const { secret_id } = (await site.must('POST', 'auth/approle/role/app/secret-id')).data;
  assert.deepEqual(await statusesOf('POST', 'auth/approle/login', { role_id, secret_id }, ''), [200]);
  for (let turn = 0; turn < 3; turn++) {
    const answer = await clientAt(turn)('POST', 'auth/approle/login', { role_id, secret_id: 'wrong' }, '');
    assert.equal(answer.status, 400);
  }
  assert.deepEqual(await statusesOf('POST', 'auth/approle/login', { role_id, secret_id }, ''), [403]);
});

test('transit signs on one worker and verifies on all', async () => {
  await site.must('POST', 'sys/mounts/transit', { type: 'transit' });
  await site.must('POST', 'transit/keys/k', { type: 'rsa-2048' });
  const { signature } = (await clientAt(0)('POST', 'transit/sign/k', { input: 'aGk=' })).json.data;
  for (const { json } of await byAll('POST', 'transit/verify/k', { input: 'aGk=', signature })) {
    assert.equal(json.data.valid, true);
  }
});

test('each request has its two audit lines before its response, and counts once in the metrics', async () => {
  const before = await metricsOf(site);
  const answers: Answer[] = [];
  for (let turn = 0; turn < 10; turn++) {
    answers.push(...(await byAll('GET', 'secret/data/fixed')));
    answers.push(...(await byAll('POST', 'auth/token/create', { policies: ['reader'] })));
    answers.push(...(await byAll('GET', 'sys/mounts')));
  }
  const lines = Map.groupBy(auditLines(site), ({ request }) => request?.id);
  for (const { json } of answers) {
    assert.deepEqual(
      lines.get(json.request_id)?.map(({ type }) => type),
      ['request', 'response'],
    );
  }
  const now = await metricsOf(site);
  const rise = (name: string) => now.sum(name) - before.sum(name);
  assert.equal(rise('vault_token_creation'), answers.length / 3);
  assert.equal(rise('vault_route_read_secret__count'), answers.length / 3);
  // The first scrape ended after it had read the metrics.
  assert.equal(rise('vault_core_handle_request_count'), answers.length + 1);
});

test('no worker answers once a seal is acknowledged, and all do after the unseal', async () => {
  let isSealed = false;
  const readers = clients.map(async (client) => {
    for (let refused = 0; refused < 3;) {
      const wasSealed = isSealed;
      const { status } = await client('GET', 'secret/data/fixed');
      assert.ok(status === 503 || (status === 200 && !wasSealed), `status ${status}`);
      if (wasSealed) refused += 1;
    }
  });
  await site.must('PUT', 'sys/seal');
  isSealed = true;
  await Promise.all(readers);
  await site.unseal();
  const before = (await metricsOf(site)).sum('vault_core_worker_served');
  await until('workers serve again', async () => {
    assert.deepEqual(await statusesOf('GET', 'secret/data/fixed'), [200]);
    return (await metricsOf(site)).sum('vault_core_worker_served') > before;
  });
});
