import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer } from 'node:https';
import { type TestContext, test } from 'node:test';
import { NODE_HEADER, type NodeReport } from '@holdfast/api/doctor/report';
import { workspace } from '@holdfast/server/deploy/testing/example';
import { run } from '../../../run.ts';
import { fakeServer } from '../../../testing/fake-server.ts';
import { pretendedHost } from '../../../testing/pretended-host.ts';
import { selfSigned } from '../../../testing/self-signed.ts';

const DOCTOR = 'PUT /v1/sys/replication/dr/doctor';
const STATUS = 'GET /v1/sys/replication/dr/status';
const HEALTH = 'GET /v1/sys/health?faults=true';
const json = (body: object, status = 200) => ({ status, body: JSON.stringify(body) });

/** The active node of a primary, and a standby node that it names at `address`. */
async function cluster(t: TestContext, address?: string) {
  const [one, two] = [await fakeServer(), await fakeServer()];
  for (const server of [one, two]) t.after(() => server[Symbol.asyncDispose]());
  const nodes = [
    { api_address: one.address, cluster_address: '127.0.0.1:1' },
    { api_address: address ?? two.address, cluster_address: '127.0.0.1:2' },
  ] as const;
  const report =
    (at: 0 | 1, more: Partial<NodeReport> = {}) =>
    () => {
      const data: NodeReport = {
        ...nodes[at],
        cluster_id: 'a',
        cluster_name: 'a',
        role: 'primary',
        active: at === 0,
        version: '1',
        time: Date.now(),
        public_addr: '',
        token_is_portable: true,
        nodes,
        peers: [],
        settings: [],
        checks: [],
        ...more,
      };
      return json({ data });
    };
  one.answer(DOCTOR, json({ errors: ['the doctor needs an activation token'], code: 'no-target' }, 400));
  one.answer(`${DOCTOR}/node`, report(0));
  two.answer(`${DOCTOR}/node`, report(1));
  two.answer(HEALTH, json({ sealed: false, cluster_id: 'a' }, 429));
  const doctor = async (...args: string[]) => {
    const host = pretendedHost({ env: { VAULT_ADDR: one.address, VAULT_TOKEN: 'on-call' } });
    const code = await run(host, 'holdfast', ['operator', 'dr', 'doctor', ...args]);
    return `${code} ${host.out()}${host.err()}`.replace(/\s+/g, ' ');
  };
  return { one, two, report, doctor };
}

test('a failure exits with 2, and an unknown node only with -strict', async (t) => {
  const { two, report, doctor } = await cluster(t);
  assert.match(await doctor('-strict'), /^0 .* healthy: 2 nodes checked/);
  two.answer(`${DOCTOR}/node`, json({ errors: ['unsupported path'] }, 404));
  assert.match(
    await doctor(),
    /^0 .* gave no report: unsupported path.* 1 of 2 known nodes could not be checked/,
  );
  assert.match(await doctor('-strict'), /^2 /);
  two.answer(`${DOCTOR}/node`, report(1, { cluster_id: 'b', active: true }));
  assert.match(await doctor(), /^2 .* Split brain/);
});

test('pods are visited through the address of their site, and one that is down is missing', async (t) => {
  const { one, report, doctor } = await cluster(t);
  const nodes = [0, 1, 2].map((at) => ({
    api_address: one.address,
    cluster_address: `vault-${at}.test:8201`,
  }));
  const down = new Set<unknown>();
  one.answer(HEALTH, json({ sealed: false, cluster_id: 'a' }));
  one.answer(`${DOCTOR}/node`, (asked) => {
    const wanted = asked.at(-1)?.headers[NODE_HEADER];
    if (down.has(wanted)) return json({ errors: ['it is down'] }, 503);
    const node = nodes.find(({ cluster_address }) => cluster_address === wanted) ?? nodes[0];
    return report(0, { ...node, nodes, active: wanted === undefined, site_address: 'a.test:8201' })();
  });
  assert.match(
    await doctor('-strict'),
    /^0 .* a\/vault-0\S+ .* a\/vault-1\S+ .* a\/vault-2\S+ .* healthy: 3 nodes checked/,
  );
  down.add('vault-2.test:8201');
  assert.match(
    await doctor('-strict'),
    /^2 .* on a\/vault-2.test:8201 The node gave no report: it is down.* 1 of 3 known/,
  );
});

test('on a cluster that follows no primary, the error says what to type', async (t) => {
  const { one, two, report, doctor } = await cluster(t);
  one.answer(`${DOCTOR}/node`, report(0, { role: 'secondary' }));
  two.answer(`${DOCTOR}/node`, report(1, { role: 'secondary' }));
  assert.match(
    await doctor(),
    /^2 Error running the doctor: .* the doctor needs an activation token .* -address=PRIMARY_ADDRESS .* PRIMARY_ADDRESS ca_cert=@/,
  );
  one.answer(STATUS, json({ data: { mode: 'secondary' } }));
  two.answer(HEALTH, json({ sealed: false, cluster_id: 'b', replication_dr_mode: 'primary' }));
  const serving = { cluster_name: 'b', cluster_id: 'b', api_address: two.address };
  const clusters = [{ ...serving, state: 'serving', serves: true, epoch: 2 }];
  one.answer('GET /v1/sys/replication/dr/serving', json({ data: { serving, summary: '', clusters } }));
  assert.ok((await doctor()).includes(` -address=${two.address} `));
});

test('a description is compared with the nodes that were found', async (t) => {
  const { one, report, doctor } = await cluster(t);
  const { generate, folder, path } = workspace(t);
  const description = `-description=${path('deployment.hcl')}`;
  await generate();
  assert.doesNotMatch(await doctor(), / files /);
  assert.match(
    await doctor(description, '-strict'),
    /^2 .* files on a1.test:8200, .* no such node.* Not checked/,
  );
  assert.match(
    await doctor(description, `-out=${path('other')}`),
    /^1 .*other.deployment.lock.json does not/,
  );
  assert.match(await doctor(`-out=${folder}`), /^1 -out needs -description/);
  assert.match(await doctor(description, 'token=x'), /^1 .* cannot be combined/);
  one.answer(`${DOCTOR}/node`, report(0, { role: 'none' }));
  assert.match(await doctor(description), /^2 .* not in a DR pair/);
});

test('a token for the connection check alone keeps its fields and its exit code', async (t) => {
  const { one, doctor } = await cluster(t);
  const data = { verdict: 'go', summary: 'All checks passed.', wrong_hop: null, hops: [] };
  one.answer(DOCTOR, json({ data }));
  one.answer(`${DOCTOR}/node`, json({ errors: ['permission denied'] }, 403));
  const shown = await doctor('-format=json');
  const { deployment, ...released } = JSON.parse(shown.slice(2)).data;
  assert.deepEqual([shown[0], released, deployment.state], ['0', data, 'unknown']);
});

test('a working connection does not vouch for the deployment', async (t) => {
  const { one, two, report, doctor } = await cluster(t);
  const hops = [{ port: 'cluster', hop: 'tls', state: 'go', reason: 'Works.' }];
  one.answer(DOCTOR, json({ data: { verdict: 'go', summary: 'All checks passed.', hops } }));
  two.answer(`${DOCTOR}/node`, report(1, { cluster_id: 'b', active: true }));
  assert.match(await doctor(), /Works. The connection checks passed. == Deployment .* Split brain/);
});

test('the token goes to no other cluster, and follows no redirect', async (t) => {
  const { two, doctor } = await cluster(t);
  await using third = await fakeServer();
  two.answer(`${DOCTOR}/node`, { status: 307, body: '', headers: { location: third.address } });
  assert.match(await doctor(), /gave no report/);
  assert.deepEqual(third.takeAsked(), []);
  two.takeAsked();
  two.answer(HEALTH, json({ sealed: false, cluster_id: 'other' }));
  assert.match(await doctor(), /no cluster of this deployment/);
  assert.deepEqual(
    two.takeAsked().map(({ headers }) => headers['x-vault-token']),
    [undefined],
  );
});

test('a node that only the survey names is examined, once a link has confirmed its address', async (t) => {
  const { one, report, doctor } = await cluster(t);
  await using other = await fakeServer();
  const b = { cluster_id: 'b', cluster_name: 'b', api_address: other.address };
  const clusters = [{ ...b, state: 'standby' }];
  const peers = [{ ...b, api_address: 'https://b.test', cluster_addresses: [], authenticated: false }];
  one.answer('GET /v1/sys/replication/dr/serving', json({ data: { clusters } }));
  one.answer(`${DOCTOR}/node`, report(0, { peers }));
  other.answer(HEALTH, json({ sealed: false, cluster_id: 'b', replication_dr_mode: 'secondary' }, 472));
  other.answer(`${DOCTOR}/node`, report(0, { ...b, role: 'secondary', nodes: [] }));
  const status = { mode: 'primary', secondaries: [{ node_id: 'b', api_address: other.address }] };
  one.answer(STATUS, json({ data: { ...status, known_secondaries: [] } }));
  assert.match(await doctor(), /No replication link has confirmed/);
  assert.doesNotMatch(JSON.stringify(other.takeAsked()), /on-call/);
  one.answer(STATUS, json({ data: { ...status, known_secondaries: ['b'] } }));
  assert.match(await doctor(), / b secondary, active /);
});

test('a header goes only to the address that the operator gave', async (t) => {
  const { one, two, report, doctor } = await cluster(t);
  await using balancer = await fakeServer();
  balancer.answer(HEALTH, json({ sealed: false, cluster_id: 'a' }));
  one.answer(`${DOCTOR}/node`, report(0, { public_addr: balancer.address }));
  assert.match(await doctor('-header=X-Proxy-Key=secret'), /^0 .* healthy: 2 nodes checked/);
  assert.deepEqual(
    [one, two, balancer].map((server) => server.takeAsked().some(({ headers }) => headers['x-proxy-key'])),
    [true, false, false],
  );
});

test('an unverified address gets no request, unless the operator names it', async (t) => {
  let requests = 0;
  await using server = createServer(selfSigned(), (_, response) => response.end(String(++requests)));
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const address = `https://127.0.0.1:${Object(server.address()).port}`;
  const { two, doctor } = await cluster(t, address);
  assert.match(await doctor(), /no token was sent: certificate signed by unknown authority/);
  assert.match(await doctor('-tls-skip-verify'), /cannot be verified without TLS, or with -tls-skip-verify/);
  assert.match(await doctor(`-nodes=${two.address}`), /^0 .* healthy/);
  assert.equal(requests, 0);
  await doctor('-tls-skip-verify', `-nodes=${address}`);
  assert.equal(requests, 1);
  assert.match(await doctor('-nodes=two'), /^1 -nodes takes URLs/);
});

test('a failure of the deployment exits with 2, although the connection works', async (t) => {
  const { one, two, report, doctor } = await cluster(t);
  one.answer(DOCTOR, json({ data: { verdict: 'go', hops: [] } }));
  two.answer(`${DOCTOR}/node`, report(1, { cluster_id: 'b', active: true }));
  assert.match(await doctor('-dr-token=on-call'), /^2 .* Split brain/);
});

test('a former primary that only this machine reaches is a split brain until it is fenced, and gets no token', async (t) => {
  const { one, report, doctor } = await cluster(t);
  await using former = await fakeServer();
  const clusters = [
    { cluster_id: 'a', cluster_name: 'a', api_address: one.address, state: 'serving', epoch: 2 },
    { cluster_id: 'b', cluster_name: 'b', api_address: former.address, state: 'unreachable' },
  ];
  const health = { sealed: false, cluster_id: 'b', replication_dr_mode: 'primary' };
  one.answer(STATUS, json({ data: { mode: 'primary' } }));
  one.answer('GET /v1/sys/replication/dr/serving', json({ data: { clusters } }));
  former.answer(HEALTH, json(health, 503));
  assert.match(await doctor('-strict'), /^0 /);
  former.answer(HEALTH, json(health));
  one.answer(`${DOCTOR}/node`, report(0, { public_addr: former.address }));
  const shown = await doctor();
  assert.match(
    shown,
    /^2 .* network unknown .* Split brain: a .* b \S+ also accepts writes.* End the split brain/,
  );
  assert.doesNotMatch(shown, /DNS/);
  assert.doesNotMatch(JSON.stringify(former.takeAsked()), /on-call/);
});
