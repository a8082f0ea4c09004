/** Namespaces on real servers: two teams through a failover, a snapshot, a drill and a performance secondary. */
import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { Agent } from 'node:https';
import { join } from 'node:path';
import { test } from 'node:test';
import { type Answer, jsonLines } from '../../tools/cluster/api.ts';
import { joinPerformanceSet, rejoin, type Site, startPair, startSite } from '../../tools/cluster/builder.ts';
import { Load } from '../../tools/cluster/load.ts';
import { until } from '../../tools/cluster/node.ts';
import { settled } from '../../tools/cluster/settled.ts';

const EVERYTHING = 'path "*" { capabilities = ["create", "read", "update", "delete", "list", "sudo"] }';

/** Every name and value of a team has its word. The two teams use the same mounts, policy and user. */
type Team = { readonly word: string; readonly token: string; readonly seen: string[] };

async function login(site: Site, word: string): Promise<string> {
  const answer = await site.must(
    'POST',
    `${word}/auth/userpass/login/admin`,
    { password: word },
    { token: '' },
  );
  return answer.auth.client_token;
}

async function createTeam(site: Site, word: string): Promise<Team> {
  await site.must('POST', `sys/namespaces/${word}`, {});
  await site.must('POST', `${word}/sys/mounts/secret`, { type: 'kv-v2', description: word });
  await site.must('POST', `${word}/sys/policies/acl/admin`, { policy: `# ${word}\n${EVERYTHING}` });
  await site.must('POST', `${word}/sys/auth/userpass`, { type: 'userpass' });
  await site.must('POST', `${word}/auth/userpass/users/admin`, { password: word, token_policies: 'admin' });
  await site.must('POST', `${word}/secret/data/same`, { data: { value: word } });
  return { word, token: await login(site, word), seen: [] };
}

const READS = [
  ...['secret/data/same', 'secret/metadata/?list=true', 'sys/search?query=key', 'sys/mounts'],
  ...['sys/policies/acl?list=true', 'identity/entity/name?list=true', 'sys/internal/ui/mounts'],
  ...[
    'sys/internal/ui/namespaces',
    'sys/leases/lookup/?list=true',
    'sys/locked-users',
    'auth/token/lookup-self',
  ],
  ...['sys/replication/dr/put-back', 'sys/replication/dr/reports', 'sys/metrics'],
];

/** One round of a team's work. It returns the name of its write when that was acknowledged. */
async function work(site: Site, team: Team, agent: Agent, round: number): Promise<string | undefined> {
  const { word, token, seen } = team;
  const call = async (method: string, path: string, body?: unknown, namespace = word) => {
    const options = { token, agent, headers: { 'x-vault-namespace': namespace } };
    const answer: Answer | undefined = await site.call(method, path, body, options).catch(() => undefined);
    seen.push(answer?.text ?? '');
    return answer;
  };
  const name = `key-${word}-${round}`;
  const written = await call('POST', `secret/data/${name}`, { data: { value: name } });
  await call('POST', `identity/entity/name/${name}`, {});
  await call('POST', 'auth/token/create', { meta: { of: name }, ttl: '1h' });
  const path = READS[round % READS.length] ?? '';
  await call('GET', path);
  await call('GET', path, undefined, '');
  return written?.status === 200 ? name : undefined;
}

test('two teams under load through a crash failover never see a name or a value of each other', async (t) => {
  const { a, b } = await startPair(t);
  const log = await a.auditToFile(join(b.node.folder, 'audit.log'));
  const teams = [await createTeam(a, 'amber'), await createTeam(a, 'cobalt')];
  await settled(a, b);
  const agent = new Agent({ keepAlive: true, ca: [a, b].map(({ node }) => readFileSync(node.tls.caFile)) });
  t.after(() => agent.destroy());
  const state = { serving: a, rounds: 0 };
  const acknowledged: [Team, string][] = [];
  const load = new Load(t).repeat(async (client) => {
    const team = teams[client % teams.length] ?? assert.fail();
    const name = await work(state.serving, team, agent, state.rounds++);
    if (name !== undefined) acknowledged.push([team, name]);
    else await load.rest(50);
  }, 4);
  const moreWrites = async () => {
    const wanted = acknowledged.length + 40;
    await until('the teams write', async () => acknowledged.length >= wanted);
  };
  await moreWrites();
  await b.node.stop('SIGKILL');
  await moreWrites();
  await a.node.stop('SIGKILL');
  await b.resume();
  await b.promote();
  state.serving = b;
  await moreWrites();
  await a.resume();
  await rejoin(a, b, 'former');
  const lost = (await b.cli(['operator', 'dr', 'put-back'])).stdout;
  for (const { word } of teams) assert.ok(lost.includes(`${word}/secret/data/key-${word}-`), lost);
  await b.command('operator', 'dr', 'put-back', '-yes', '-all');
  await moreWrites();
  await load.stop();
  for (const [{ word, token }, name] of acknowledged) {
    const { data } = await b.must('GET', `${word}/secret/data/${name}`, undefined, { token, agent });
    assert.equal(data.data.value, name);
  }
  for (const [team, other] of [teams, teams.toReversed()] as [Team, Team][]) {
    assert.ok(
      team.seen.some((text) => text.includes(`"path":"key-${team.word}-`)),
      'its search finds its own',
    );
    assert.deepEqual(
      team.seen.filter((text) => text.includes(other.word)),
      [],
    );
  }
  const requests = jsonLines(readFileSync(log, 'utf8'))
    .map(({ request }) => request)
    .filter(({ path }) => path.startsWith('secret/data/key-'));
  assert.ok(requests.length > 100);
  for (const { path, namespace, mount_point } of requests) {
    const word = path.split('-')[1];
    assert.deepEqual([namespace.path, mount_point], [`${word}/`, `${word}/secret/`]);
  }
});

test('a drill reads a namespace, and a snapshot brings a deleted one back, with its tokens only on request', async (t) => {
  const { a, b } = await startPair(t);
  const { token } = await createTeam(a, 'amber');
  await settled(a, b);
  const checks = join(b.node.folder, 'checks.json');
  const check = { path: 'secret/data/same', namespace: 'amber', expect: { 'data.data.value': 'amber' } };
  writeFileSync(checks, JSON.stringify([check]));
  const flags = [
    `-dr-token=${await b.operationToken()}`,
    '-read=amber/secret/data/same',
    `-checks=${checks}`,
  ];
  const drill = await b.cli(['operator', 'dr', 'drill', '-format=json', ...flags], { token });
  assert.equal(
    drill.stdout.match(/secret\/data\/same",\s+(?:"by": "server",\s+)?"passed": true/g)?.length,
    2,
    drill.stdout,
  );
  const file = join(a.node.folder, 'backup.snap');
  await a.command('operator', 'raft', 'snapshot', 'save', file);
  await a.must('DELETE', 'sys/namespaces/amber');
  assert.equal(await a.statusOf('amber/secret/data/same', token), 403);
  await a.command('operator', 'raft', 'snapshot', 'restore', file);
  assert.equal((await a.read('amber/secret/data/same')).data.value, 'amber');
  assert.equal(await a.statusOf('amber/secret/data/same', token), 403);
  await a.command('operator', 'raft', 'snapshot', 'restore', '-revive-credentials', file);
  assert.equal((await a.read('amber/secret/data/same', token)).data.value, 'amber');
});

test('a performance secondary serves one namespace, and never gets the other', async (t) => {
  const [eu, us] = await Promise.all([startSite(t, 'eu'), startSite(t, 'us')]);
  await createTeam(eu, 'amber');
  await createTeam(eu, 'cobalt');
  await joinPerformanceSet(eu, us, { mode: 'deny', paths: ['cobalt/'] });
  const token = await login(us, 'amber');
  await us.must('POST', 'amber/secret/data/same', { data: { value: 'from us' } }, { token });
  assert.equal((await eu.read('amber/secret/data/same')).data.value, 'from us');
  const options = { token: '', headers: { 'x-vault-namespace': 'cobalt' } };
  assert.equal(
    (await us.call('POST', 'auth/userpass/login/admin', { password: 'cobalt' }, options)).status,
    404,
  );
});
