/** Namespaces on real servers: two teams through a failover, a snapshot, a drill and a performance secondary. */
import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { Agent } from 'node:https';
import { join } from 'node:path';
import { test } from 'node:test';
import type { Answer } from '../../tools/cluster/api.ts';
import { until } from '../../tools/cluster/node.ts';
import { settled } from '../../tools/cluster/settled.ts';
import {
  joinPerformanceSet,
  operationToken,
  promote,
  rejoin,
  type Site,
  startPair,
  startSite,
} from './site.ts';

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
  const log = join(b.node.folder, 'audit.log');
  await a.must('POST', 'sys/audit/file', { type: 'file', options: { file_path: log } });
  const teams = [await createTeam(a, 'amber'), await createTeam(a, 'cobalt')];
  await settled(a, b);
  const agent = new Agent({ keepAlive: true, ca: [a, b].map(({ node }) => readFileSync(node.tls.caFile)) });
  t.after(() => agent.destroy());
  const state = { serving: a, rounds: 0, goesOn: true };
  const acknowledged: [Team, string][] = [];
  const clients = [...teams, ...teams].map(async (team) => {
    while (state.goesOn) {
      const name = await work(state.serving, team, agent, state.rounds++);
      if (name !== undefined) acknowledged.push([team, name]);
      else await new Promise((resolve) => setTimeout(resolve, 50));
    }
  });
  const moreWrites = async () => {
    const wanted = acknowledged.length + 40;
    await until('the teams write', async () => acknowledged.length >= wanted);
  };
  try {
    await moreWrites();
    await b.node.stop('SIGKILL');
    await moreWrites();
    await a.node.stop('SIGKILL');
    await b.resume();
    await promote(b);
    state.serving = b;
    await moreWrites();
    await a.resume();
    await rejoin(a, b, 'former');
    const lost = (await b.cli(['operator', 'dr', 'put-back'])).stdout;
    for (const { word } of teams) assert.ok(lost.includes(`${word}/secret/data/key-${word}-`), lost);
    assert.equal((await b.cli(['operator', 'dr', 'put-back', '-yes', '-all'])).status, 0);
    await moreWrites();
  } finally {
    state.goesOn = false;
    await Promise.all(clients);
  }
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
  const requests = readFileSync(log, 'utf8')
    .trim()
    .split('\n')
    .map((line) => JSON.parse(line).request)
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
  const flags = [`-dr-token=${await operationToken(b)}`, '-read=amber/secret/data/same', `-checks=${checks}`];
  const drill = await b.cli(['operator', 'dr', 'drill', '-format=json', ...flags], { token });
  assert.equal(
    drill.stdout.match(/secret\/data\/same",\s+(?:"by": "server",\s+)?"passed": true/g)?.length,
    2,
    drill.stdout,
  );
  const file = join(a.node.folder, 'backup.snap');
  assert.equal((await a.cli(['operator', 'raft', 'snapshot', 'save', file])).status, 0);
  await a.must('DELETE', 'sys/namespaces/amber');
  assert.equal((await a.call('GET', 'amber/secret/data/same', undefined, { token })).status, 403);
  assert.equal((await a.cli(['operator', 'raft', 'snapshot', 'restore', file])).status, 0);
  assert.equal((await a.must('GET', 'amber/secret/data/same')).data.data.value, 'amber');
  assert.equal((await a.call('GET', 'amber/secret/data/same', undefined, { token })).status, 403);
  assert.equal(
    (await a.cli(['operator', 'raft', 'snapshot', 'restore', '-revive-credentials', file])).status,
    0,
  );
  assert.equal(
    (await a.must('GET', 'amber/secret/data/same', undefined, { token })).data.data.value,
    'amber',
  );
});

test('a performance secondary serves one namespace, and never gets the other', async (t) => {
  const [eu, us] = await Promise.all([startSite(t, 'eu'), startSite(t, 'us')]);
  await createTeam(eu, 'amber');
  await createTeam(eu, 'cobalt');
  await joinPerformanceSet(eu, us, { mode: 'deny', paths: ['cobalt/'] });
  const token = await login(us, 'amber');
  await us.must('POST', 'amber/secret/data/same', { data: { value: 'from us' } }, { token });
  assert.equal((await eu.must('GET', 'amber/secret/data/same')).data.data.value, 'from us');
  const options = { token: '', headers: { 'x-vault-namespace': 'cobalt' } };
  assert.equal(
    (await us.call('POST', 'auth/userpass/login/admin', { password: 'cobalt' }, options)).status,
    404,
  );
});
