import assert from 'node:assert/strict';
import { after, beforeEach, test } from 'node:test';
import { run } from '../../run.ts';
import { fakeServer } from '../../testing/fake-server.ts';
import { pretendedHost } from '../../testing/pretended-host.ts';

const API = '/v1/sys/replication/performance';
const FILTER = `${API}/primary/paths-filter`;

const server = await fakeServer();
after(() => server[Symbol.asyncDispose]());
beforeEach(() => {
  server.clear();
  server.takeAsked();
});

function serve(route: string, data: unknown): void {
  server.answer(route, { status: 200, body: JSON.stringify({ data }) });
}

async function holdfast(...args: readonly string[]) {
  const host = pretendedHost({ env: { VAULT_ADDR: server.address, VAULT_TOKEN: 'token' } });
  const code = await run(host, 'holdfast', args);
  return { code, out: host.out(), err: host.err() };
}

const performance = (line: string) => holdfast('operator', 'performance', ...line.split(' '));

const MEMBER = { cluster_id: 'set', epoch: 2, merkle_root: 'ab', problem: null, stranded_sets: 0 };
const CUT_OFF = {
  ...MEMBER,
  mode: 'secondary',
  state: 'idle',
  secondary_id: 'us',
  connection_state: 'transient_failure',
  primary_cluster_addr: 'https://eu:8201',
  primaries: [{ cluster_name: 'frankfurt', cluster_address: 'https://eu:8201' }],
  last_remote_wal: 7,
  lag_seconds: 41.2,
  partial: false,
  fenced: null,
  newer_primary: null,
};

test('status lists the secondaries of a primary, and never shows an unknown lag as zero', async () => {
  const secondaries = [
    { node_id: 'us', connection_status: 'connected', api_address: 'https://us:8200', lag_seconds: 0.25 },
    { node_id: 'asia', connection_status: 'disconnected', api_address: '', lag_seconds: null },
  ];
  const primary = { mode: 'primary', state: 'running', last_performance_wal: 9, last_promotion: null };
  serve(`GET ${API}/status`, { ...MEMBER, ...primary, known_secondaries: ['us', 'asia'], secondaries });
  const { out } = await performance('status');
  assert.match(out, /^Last Performance WAL +9$/m);
  assert.match(out, /^us +connected +https:\/\/us:8200 +0\.25s/m);
  assert.match(out, /^asia +disconnected +\S+ +unknown/m);
});

test('both status commands report that a secondary is cut off, and how stale it is', async () => {
  serve(`GET ${API}/status`, CUT_OFF);
  const { out } = await performance('status');
  assert.match(out, /^Primary +frankfurt at https:\/\/eu:8201$/m);
  assert.match(out, /^Lag +up to 42s\nShared Reads +served\nShared Writes +refused/m);

  const leader = { ha_enabled: true, performance_standby: true, performance_standby_last_remote_wal: 5 };
  server.answer('GET /v1/sys/seal-status', { status: 200, body: '{"sealed":false}' });
  server.answer('GET /v1/sys/leader', { status: 200, body: JSON.stringify(leader) });
  const general = (await holdfast('status')).out;
  assert.match(general, /^Performance Standby Node +true\nPerformance Standby Last Remote WAL +5$/m);
  assert.match(general, /^Performance Mode +secondary, not connected.*\n.*\nPerformance Lag +up to 42s$/m);

  serve(`GET ${API}/status`, { ...CUT_OFF, fenced: { reason: 'virginia was promoted' } });
  assert.match((await performance('status')).out, /^Fenced +virginia was promoted$/m);
  assert.match((await holdfast('status')).out, /^Performance Mode +fenced: virginia was promoted$/m);
});

test('readiness shows the checks and the possible loss, and exits with 2 if one fails', async () => {
  const check = { name: 'filter', subject: '', state: 'stop', reason: 'It lacks eu/.', remedy: 'Lift it.' };
  serve(`GET ${API}/verdict`, { state: 'stop', summary: 'Not ready.', loss: 'No writes.', checks: [check] });
  const { code, out } = await performance('readiness');
  assert.equal(code, 2);
  assert.match(out, /^Not ready\.\n\n +stop +filter +It lacks eu\/\. Lift it\.\n\nNo writes\.$/m);
});

test('topology names both ends of both kinds of link', async () => {
  const clusters = ['eu', 'eu-dr', 'us'].map((cluster_name) => ({
    cluster_name,
    this_cluster: cluster_name === 'us',
    performance_mode: 'primary',
    dr_mode: 'primary',
    api_address: '',
    nodes: [],
  }));
  const links = [
    { kind: 'dr', from: 0, to: 1, connected: null, lag_seconds: null },
    { kind: 'performance', from: 0, to: 2, connected: true, lag_seconds: 0 },
  ];
  serve('GET /v1/sys/replication/topology', { clusters, links });
  const { out } = await performance('topology');
  assert.match(out, /^us \* /m);
  assert.match(out, /^dr +eu +eu-dr +unknown +unknown\nperformance +eu +us +connected +0s$/m);
});

test('a dry run of a filter change says so to the server, and lists the effect', async () => {
  const removed = [{ path: 'b/', type: 'pki', entries: 1 }];
  const effect = { added: [{ path: 'a/', type: 'kv', entries: 3 }], removed };
  serve(`PUT ${FILTER}/us`, effect);
  serve(`DELETE ${FILTER}/us?dry_run=true`, effect);
  for (const line of ['filter set -dry-run -mode=deny us b/ c/', 'filter delete -dry-run us'])
    assert.match(
      (await performance(line)).out,
      /^add +a\/ +kv +3\nremove +b\/ +pki +1\n\n.* deletes its copy .*\n\n.* issued from b\/.*\n\nThis was a dry run/m,
    );
  const [set] = server.takeAsked();
  assert.deepEqual(JSON.parse(set?.body ?? ''), { mode: 'deny', paths: ['b/', 'c/'], dry_run: true });
});

test('a filter is set, shown, listed and deleted', async () => {
  const shown = { mode: 'allow', paths: ['a/', 'auth/b/'] };
  for (const method of ['PUT', 'DELETE']) server.answer(`${method} ${FILTER}/us`, { status: 204, body: '' });
  serve(`GET ${FILTER}/us`, shown);
  serve(`GET ${FILTER}/asia`, { mode: 'deny', paths: [] });
  serve(`GET ${FILTER}?list=true`, { keys: ['us'], key_info: { us: shown } });
  assert.match((await performance('filter set -yes -mode=allow us a/ auth/b/')).out, /^Success!/);
  for (const line of ['filter show us', 'filter show'])
    assert.match((await performance(line)).out, /^us +allow +a\/, auth\/b\/$/m);
  assert.match((await performance('filter show asia')).out, /has no filter/);
  const open = { mode: 'deny', paths: [] };
  serve(`GET ${FILTER}/eu`, { ...open, undecided: { previous: open, paused: true } });
  assert.match((await performance('filter show eu')).out, /Replication to eu is paused/);
  assert.match((await performance('filter delete us')).out, /^Success!/);
});

test('a filter change without a mode, a path or a usable ID is not sent', async () => {
  for (const line of [
    'set us a/',
    'set -mode=deny us',
    'set -mode=deny us a/ ',
    'delete ..',
    'delete us -dry-run',
  ])
    assert.equal((await performance(`filter ${line}`)).code, 1, line);
  assert.deepEqual(server.takeAsked(), []);
});

test('doctor and put-back use the endpoints of performance replication', async () => {
  serve(`PUT ${API}/doctor`, { verdict: 'stop', summary: 'No route.', hops: [] });
  serve(`GET ${API}/put-back`, { sets: [{ id: 's1' }] });
  serve(`PUT ${API}/put-back/s1`, { put_back: 1, results: [{ path: 'a/x', result: 'put-back' }] });
  const doctor = await performance('doctor https://eu:8200');
  assert.deepEqual([doctor.code, doctor.out.includes('No route.')], [2, true]);
  assert.match((await performance('put-back -yes -all')).out, /Writes put back: 1\./);
});
