/** What the two generated on-call policies allow among all declared operations, and whom the logs name. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  ON_CALL,
  ON_CALL_FAILOVER,
  ON_CALL_FAILOVER_POLICY,
  ON_CALL_FAILOVER_ROLE,
  ON_CALL_POLICY,
  ON_CALL_ROLE,
} from '@holdfast/api/operator-policies';
import { testDevice } from '../model/audit/testing/device.ts';
import { HANDLERS } from '../node/handlers.ts';
import { DR, Sites } from '../testing/sites.ts';

async function deployment() {
  const sites = new Sites();
  const lines: string[] = [];
  sites.openAuditDevice = async () => testDevice(async (line) => void lines.push(line));
  const { a, b } = await Sites.pair({}, sites);
  await a.send('delete', 'sys/mounts/accounts');
  await a.write('sys/audit/file', { type: 'file', options: { file_path: 'audit.log' } });
  const issue = async (name: string, policy: string, role: object, display_name: string) => {
    await a.write(`sys/policies/acl/${name}`, { policy });
    await a.write(`auth/token/roles/${name}`, { ...role });
    return (await a.write(`auth/token/create/${name}`, { ttl: '720h', display_name })).text(
      'auth.client_token',
    );
  };
  const full = await issue(ON_CALL, ON_CALL_POLICY, ON_CALL_ROLE, 'alice');
  const small = await issue(ON_CALL_FAILOVER, ON_CALL_FAILOVER_POLICY, ON_CALL_FAILOVER_ROLE, 'bob');
  await sites.inSync(a, b);
  return { sites, a, b, lines, full, small };
}

test('the smaller token fails over and rejoins, and the logs and reports name its holder', async () => {
  const { sites, a, b, lines, small } = await deployment();
  const doctor = await sites.settle(b.write(`${DR}/doctor/node`, {}, small));
  assert.match(JSON.stringify(doctor.json), /covers failover and rejoin, but no restore/);
  await sites.settle(b.write(`${DR}/failover`, { force: true, dr_operation_token: small }));
  await sites.until('fenced', async () => (await a.status('role')) === 'fenced');
  await sites.settle(a.write(`${DR}/follow`, { primary_token: small }, small));
  await sites.inSync(b, a);
  const orderedBy = async (token: string) =>
    (await sites.settle(b.send('read', `${DR}/reports/latest`, {}, token))).text('data.ordered_by');
  assert.match(await orderedBy(small), /^a batch token, in request .+, as token-bob$/);
  assert.doesNotMatch(await orderedBy('unknown'), /bob/);
  const ofRejoin = lines.filter((line) => line.includes('primary/rejoin-token'));
  assert.deepEqual(
    ofRejoin.map((line) => JSON.parse(line).auth.display_name),
    ['token-bob', 'token-bob'],
  );
  await sites.settle(a.write(`${DR}/switchover`, {}, small));
  assert.equal(await a.status('mode'), 'primary');
});

test('a DR secondary and a fenced primary log the holder of a command', async () => {
  const { sites, a, b, full } = await deployment();
  await sites.settle(b.write(`${DR}/failover`, { force: true, dr_operation_token: full }));
  await sites.until('fenced', async () => (await a.status('role')) === 'fenced');
  await sites.settle(a.write('sys/seal', {}, full));
  assert.partialDeepStrictEqual(
    sites.env.log.lines.filter(({ message }) => message === 'DR operation').map(({ fields }) => fields),
    [`${DR}/failover`, 'sys/seal'].map((path) => ({ path, display_name: 'token-alice' })),
  );
});

test('the on-call token cannot make a copy replace its original, by the command or by a restore', async () => {
  const { a, full } = await deployment();
  const status = async (path: string, body = {}) =>
    (await a.send('update', `${DR}/${path}`, body, full)).status;
  assert.equal(await status('replace-original'), 403);
  assert.equal(await status('backup/restore', { name: 'main', replace_original: true }), 403);
  assert.notEqual(await status('backup/restore', { name: 'main' }), 403);
});

/** Each word is a path below `prefix`. */
const below = (prefix: string, words: string) => words.split(/\s+/).map((word) => `${prefix}/${word}`);

/** The writes that docs/on-call-token.md allows the smaller token. Some only diagnose, or are reads on a DR secondary. */
const FAILOVER_WRITES = [
  ...below(
    DR,
    `failover switchover follow failback secondary/promote secondary/update-primary secondary/generate-public-key
    primary/demote primary/rejoin-token primary/revoke-secondary primary/carried-rekey lost-rekey/carry-over lost-rekey/confirm
    auto-failover/pause auto-failover/resume safety/suspend safety/resume doctor doctor/node`,
  ),
  ...below('sys/storage/raft', 'configuration autopilot/state'),
];

/** The additional writes that it allows the full token. */
const RUNBOOK_WRITES = [
  ...below(
    DR,
    `auto-failover hooks/test grace put-back/x stranded/x secondary/stranded/x drill/start drill/request drill/finish drill/verify
    backup/files backup/load backup/restore backup/run/x backup/verify/x secondary/merkle-check secondary/reindex secondary/recover
    secondary/generate-operation-token/attempt secondary/generate-operation-token/update`,
  ),
  ...below(
    'sys/replication/performance',
    `doctor secondary/promote secondary/update-primary primary/demote primary/rejoin-token primary/revoke-secondary
    primary/paths-filter/x put-back/x stranded/x`,
  ),
  ...below(
    'sys',
    `replication/merkle-check replication/reindex replication/recover recovery/recover recovery/status/x storage/raft/snapshot-load
    storage/raft/snapshot-load/x storage/raft/remove-peer step-down seal audit/x leases/revoke-prefix/x rotate/root rekey/init
    rekey/update rekey/verify rekey-recovery-key/init rekey-recovery-key/update rekey-recovery-key/verify generate-root/attempt
    generate-root/update`,
  ),
  'auth/token/revoke-accessor',
];

/** Reads that return secrets, data, or settings with credentials. */
const SECRET_READS = /^mount\/|records|raft\/snapshot$|\/raw|backup$|\/config\/|\/policies\/|\/inspect|pprof/;

test('of all declared operations, the tokens may write only what the manual lists, and read no secret', async () => {
  const { a, full, small } = await deployment();
  const plain = (await a.write('auth/token/create', { policies: ['default'] })).text('auth.client_token');
  const operations = HANDLERS.routes.flatMap(({ endpoint: { backend, path, operations: declared } }) => {
    const mount = { sys: 'sys', token: 'auth/token', identity: 'identity' }[backend] ?? 'mount';
    return Object.keys(declared).map((name) => ({
      name,
      path: `${mount}/${path.replace(/\{[^}]+\}/g, 'x')}`,
    }));
  });
  const paths = [...new Set(operations.map(({ path }) => path))];
  const allowed = async (token: string) => {
    const found = new Set<string>();
    for (let at = 0; at < paths.length; at += 50) {
      const { json } = await a.write('sys/capabilities', { token, paths: paths.slice(at, at + 50) });
      for (const [path, granted] of Object.entries(Object(json['data'])))
        for (const name of [granted].flat()) found.add(`${name === 'create' ? 'update' : name} ${path}`);
    }
    return operations.filter(({ name, path }) => found.has(`${name} ${path}`));
  };
  const ofEverybody = await allowed(plain);
  for (const [token, writes] of [
    [small, FAILOVER_WRITES],
    [full, [...FAILOVER_WRITES, ...RUNBOOK_WRITES]],
  ] as const) {
    const own = (await allowed(token)).filter((one) => !ofEverybody.includes(one));
    const isRead = ({ name }: { readonly name: string }) => name === 'read' || name === 'list';
    const written = new Set(own.filter((one) => !isRead(one)).map(({ path }) => path));
    assert.deepEqual([...written].sort(), writes.toSorted());
    assert.deepEqual(
      own.filter((one) => isRead(one) && SECRET_READS.test(one.path)),
      [],
    );
    assert.equal((await a.send('update', 'sys/audit/x', { type: 'file' }, token)).status, 403);
  }
});
