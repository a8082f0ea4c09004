/** GitHub logins through the whole pipeline, with an API in memory. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { utf8 } from '../../../base/bytes.ts';
import type { HttpReply, OutboundRequest } from '../../../base/outside.ts';
import { waitedFor } from '../../../base/testing/env.ts';
import { reply, unreachableOutside } from '../../../base/testing/outside.ts';
import {
  flatClientOf,
  type RequestOptions,
  systemNode,
} from '../../../requests/system/testing/system-node.ts';
import type { Answer } from '../../../testing/backends/jwt.ts';
import { ACME, ANNS_TOKEN, RIVAL, testGitHub } from './testing/github.ts';

const URL = 'https://github.test/api/v3';

async function githubWorld(config: object = {}) {
  const github = testGitHub(URL);
  /** Answers in GitHub's place, unless it returns undefined. */
  const link = { answer: async (_url: string): Promise<HttpReply | undefined> => undefined };
  const http = async (question: OutboundRequest) =>
    (await link.answer(question.url)) ?? github.answer(question);
  const outside = { ...unreachableOutside, http };
  const node = await systemNode({}, [], { outside });
  const { rootToken } = await node.open();

  const send = flatClientOf<Answer>(node, rootToken);
  const ask: typeof send = (...request) => waitedFor(node.env, send(...request));
  const post = (path: string, body: object, asked: RequestOptions = {}) =>
    ask('update', path, { body: { ...body }, ...asked });
  const write = (path: string, body: object, asked?: RequestOptions) =>
    post(`auth/github/${path}`, body, asked);
  const read = async (path: string) => (await ask('read', `auth/github/${path}`)).data;
  const login = (token = ANNS_TOKEN, remoteAddress = '192.0.2.1') =>
    write('login', { token }, { token: '', remoteAddress });
  const renew = ({ auth }: Answer) =>
    post('auth/token/renew-self', {}, { token: String(auth['client_token']) });

  assert.equal((await post('sys/auth/github', { type: 'github' })).status, 204);
  refused(await login(), 500, /^configuration has not been set$/);
  assert.equal((await write('config', { organization: 'acme', base_url: URL, ...config })).status, 204);
  return { github, link, ask, post, write, read, login, renew };
}

function refused(answer: Answer, status: number, reason: RegExp): void {
  assert.equal(answer.status, status, JSON.stringify(answer));
  assert.match(String(answer.errors), reason);
}

test('a member gets the policies of the mount, of the user, and of its teams in the organization', async () => {
  const { github, login, write, ask } = await githubWorld({ token_policies: 'base', ttl: '20m' });
  const mappings = {
    'teams/Site-Ops': ' Ops, ,deploy',
    'teams/admins': 'of-another-organization',
    'teams/default': 'any-team',
    'teams/ann': 'not-a-user',
    'users/aNN': 'own',
    'users/default': 'any-user',
  };
  for (const [path, value] of Object.entries(mappings)) await write(`map/${path}`, { value });
  const { auth, warnings } = await login(`"${ANNS_TOKEN}"\n`);
  assert.deepEqual(
    [auth['policies'], auth['metadata'], auth['lease_duration'], warnings],
    [
      ['any-team', 'any-user', 'base', 'default', 'deploy', 'ops', 'own'],
      { username: 'Ann', org: 'acme' },
      1200,
      null,
    ],
  );
  assert.deepEqual(
    github.asked.map(({ url }) => url.slice(URL.length)),
    [
      '/orgs/acme',
      '/user',
      '/user/orgs?per_page=100',
      '/user/orgs?page=2&per_page=100',
      '/user/teams?per_page=100',
      '/user/teams?page=2&per_page=100',
    ],
  );
  const { data } = await ask('read', 'auth/token/lookup-self', { token: String(auth['client_token']) });
  assert.equal(data['display_name'], 'github-Ann');
  assert.doesNotMatch(JSON.stringify([auth, data]), /ghp_/);
});

test('nobody else logs in, and no mapping gives the root policy', async () => {
  const { github, login, write } = await githubWorld({ token_bound_cidrs: '192.0.2.0/24' });
  github.asked.length = 0;
  refused(await login(ANNS_TOKEN, '198.51.100.1'), 403, /permission denied/);
  refused(await login(''), 400, /missing token/);
  refused(await login('ghp_ä'), 400, /not a GitHub access token/);
  assert.deepEqual(github.asked, []);
  refused(await login('ghp_unknown'), 500, /^GET https:.*\/user: 401 Bad credentials$/);
  await write('map/teams/dev', { value: 'Root' });
  refused(await login(), 400, /cannot create root tokens/);
  github.ann.organizations = [RIVAL];
  github.names.set(RIVAL, 'acme');
  refused(await login(), 500, /^user is not part of required org$/);
});

test('a renamed organization keeps its members, with a warning', async () => {
  const { github, login } = await githubWorld();
  github.names.set(ACME, 'acme-inc');
  const { auth, warnings } = await login();
  assert.deepEqual(auth['metadata'], { username: 'Ann', org: 'acme-inc' });
  assert.match(String(warnings), /name has changed to "acme-inc".*organization_id=7/);
});

test('a team whose name only lowercases to that of a mapping does not get it', async () => {
  const { github, login, write } = await githubWorld();
  await write('map/teams/keys', { value: 'keys' });
  const team = { name: '\u212Aeys', slug: 'eys', organization: { id: ACME } };
  const { answer } = github;
  github.answer = async (question) => (question.url.includes('/teams') ? reply([team]) : answer(question));
  assert.deepEqual((await login()).auth['policies'], ['default']);
});

test('a login fails unless GitHub has listed every team', async () => {
  const { link, login } = await githubWorld();
  const failures: readonly [() => Promise<HttpReply>, RegExp][] = [
    [async () => reply({ message: 'API rate limit exceeded' }, 403), /403 API rate limit exceeded$/],
    [async () => reply({ message: `no ${ANNS_TOKEN}` }, 502), /: 502$/],
    [async () => ({ ...reply(0), body: utf8('<html>') }), /is not a list/],
    [async () => reply([{ name: 'x', slug: 'x' }]), /lacks .* the organization of a team/],
    [async () => reply([], 200, { link: '<x>; rel="next"' }), /more than 50 pages/],
    [() => Promise.reject(new Error('connection refused')), /connection refused/],
  ];
  for (const [answer, reason] of failures) {
    link.answer = async (url) => (url.includes('/user/teams?page=') ? answer() : undefined);
    refused(await login(), 500, reason);
  }
});

test('a login that races with a change of the organization gets no token', async () => {
  const { link, login, write } = await githubWorld();
  link.answer = async () => void (await write('config', { organization: 'other', organization_id: 99 }));
  refused(await login(), 503, /changed during the request/);
});

test('a write changes only its fields, and another organization or server is looked up again', async () => {
  const { github, read, write } = await githubWorld({ token_policies: 'B,a', ttl: '1h', max_ttl: '2h' });
  await write('config', { organization: 'ACME', token_ttl: '30m' });
  const { organization_id, base_url, token_policies, token_ttl, ttl, max_ttl } = await read('config');
  assert.deepEqual(
    [organization_id, base_url, token_policies, token_ttl, ttl, max_ttl, github.asked.length],
    [ACME, `${URL}/`, ['B', 'a'], 1800, undefined, 7200, 1],
  );
  const stale = await write('config', { organization: 'acme-inc', organization_id: ACME });
  assert.match(String(stale.warnings), /organization_id is still that of "ACME"/);
  await write('config', { organization: 'rival' });
  const before = await read('config');
  assert.equal(before['organization_id'], RIVAL);
  const cases: readonly [object, number, RegExp][] = [
    [{ organization: '' }, 400, /organization is a required parameter/],
    [{ organization: '..' }, 400, /organization must be/],
    [{ organization: 'none' }, 500, /unable to fetch the organization_id.*404 Not Found/],
    [{ base_url: `${URL}/moved` }, 500, /unable to fetch the organization_id/],
    [{ organization_id: -1 }, 400, /cannot be negative/],
    [{ token_ttl: '3h' }, 400, /cannot be greater/],
    ...['github.test', 'https://u:secret@github.test', `${URL}?a`, `${URL}/%zz`, '/'].map(
      (url): [object, number, RegExp] => [
        { base_url: url },
        400,
        /^error parsing given base_url(?!.*secret)/,
      ],
    ),
  ];
  for (const [body, status, reason] of cases) refused(await write('config', body), status, reason);
  assert.deepEqual(await read('config'), before);
});

test('mappings ignore letter case, are read as written, and have no data when missing', async () => {
  const { ask, read, write } = await githubWorld();
  for (const folder of ['map/teams', 'map/users']) {
    assert.equal((await ask('list', `auth/github/${folder}`)).status, 404);
    assert.equal(await read(`${folder}/ops`), null);
    await write(`${folder}/Ops`, { value: 'b, A' });
    assert.deepEqual(await read(`${folder}/OPS`), { key: 'Ops', value: 'b, A' });
    assert.deepEqual(await read(folder), { keys: ['ops'] });
    refused(await write(`${folder}/a.b`, { value: 'a' }), 404, /unsupported path/);
    await ask('delete', `auth/github/${folder}/oPs`);
    assert.deepEqual(await read(folder), { keys: [] });
  }
});

test("an ACL sees a mapping's name and policies as the login reads them", async () => {
  const { post, write } = await githubWorld();
  const policy = `
    path "auth/github/map/teams/*" { capabilities = ["create"], denied_parameters = { value = ["admin"] } }
    path "auth/github/map/teams/owners" { capabilities = ["deny"] }`;
  assert.equal((await post('sys/policies/acl/desk', { policy })).status, 204);
  const token = String((await post('auth/token/create', { policies: ['desk'] })).auth['client_token']);
  const statuses: number[] = [];
  for (const [name, value] of [
    ['a', 'dev, Admin '],
    ['Owners', 'dev'],
    ['a', 'dev'],
    ['A', 'ops'],
  ])
    statuses.push((await write(`map/teams/${name}`, { value }, { token })).status);
  assert.deepEqual(statuses, [403, 403, 204, 403]);
});

test('logins and renewals keep the external groups as GitHub has the teams', async () => {
  const { github, ask, post, login, renew } = await githubWorld({ token_policies: 'base' });
  const { accessor } = (await ask('read', 'sys/auth/github')).data;
  for (const [name, policies] of [
    ['Site Ops', 'by-name'],
    ['new-team', 'by-slug'],
    ['admins', 'of-another-organization'],
  ]) {
    const { id } = (await post('identity/group', { type: 'external', policies })).data;
    await post('identity/group-alias', { name, mount_accessor: accessor, canonical_id: id });
  }
  const first = await login();
  assert.deepEqual(first.auth['identity_policies'], ['by-name']);
  github.ann.teams = [[ACME, 'New Team']];
  assert.deepEqual((await renew(first)).auth['identity_policies'], ['by-slug']);
});

test('a renewal asks GitHub again, and sends the token to no other server', async () => {
  const { github, link, write, login, renew } = await githubWorld();
  await write('map/teams/dev', { value: 'dev' });
  const first = await login();
  await write('config', { token_ttl: '5m' });
  assert.equal((await renew(first)).auth['lease_duration'], 300);
  link.answer = async () => reply({ message: 'Unavailable' }, 503);
  refused(await renew(first), 500, /503 Unavailable/);
  link.answer = async () => undefined;
  github.ann.teams = [];
  refused(await renew(first), 400, /policies have changed/);
  github.ann.organizations = [];
  refused(await renew(first), 400, /failed to renew entry: user is not part of required org/);
  github.users.clear();
  refused(await renew(first), 400, /failed to renew entry: .*401 Bad credentials/);
  await write('config', { base_url: 'https://other.test', organization_id: ACME });
  github.asked.length = 0;
  refused(await renew(first), 400, /base_url has changed/);
  assert.deepEqual(github.asked, []);
});
