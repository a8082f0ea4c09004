/** GitHub logins on real servers, against a stand-in on loopback. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { type TestContext, test } from 'node:test';
import { ACME, ANNS_TOKEN, RIVAL, testGitHub } from '@holdfast/core/backends/auth/github/testing/github';
import {
  failOver,
  joinPerformanceSet,
  type Site,
  startPair,
  startSite,
} from '../../../tools/cluster/builder.ts';
import { expectExit, runCli } from '../../../tools/cluster/cli.ts';
import { serveOutside } from '../../acceptance/outside.ts';

const LOGIN = ['POST', 'auth/github/login', { token: ANNS_TOKEN }, { token: '' }] as const;

/** The team "dev" has a mapping, and the team "new" an external group. */
async function setUp(t: TestContext, site: Site) {
  const { server: github } = await serveOutside(t, testGitHub, 'http');
  await site.must('POST', 'sys/auth/github', { type: 'github' });
  await site.must('POST', 'auth/github/config', { organization: 'acme', base_url: github.url });
  await site.must('POST', 'auth/github/map/teams/dev', { value: 'dev' });
  const { accessor } = await site.read('sys/auth/github');
  const { id } = (await site.must('POST', 'identity/group', { type: 'external', policies: 'new' })).data;
  await site.must('POST', 'identity/group-alias', {
    name: 'new',
    mount_accessor: accessor,
    canonical_id: id,
  });
  return github;
}

/** A renewal sees that Ann has joined a team, and later that she has left the organization. */
async function expectRenewals(site: Site, { ann }: ReturnType<typeof testGitHub>, token: string) {
  const renew = () => site.call('POST', 'auth/token/renew-self', {}, { token });
  ann.teams = [...ann.teams, [ACME, 'new']];
  assert.deepEqual((await renew()).json.auth.policies, ['default', 'dev', 'new']);
  ann.organizations = [];
  assert.match((await renew()).text, /not part of required org/);
}

test('a token of the command line is renewed after a promotion, and the audit log has no GitHub token', async (t) => {
  const { a, b } = await startPair(t);
  const github = await setUp(t, a);
  const log = await a.auditToFile();
  const env = { ...a.node.clientEnv(''), VAULT_AUTH_GITHUB_TOKEN: ANNS_TOKEN };
  const login = expectExit(await runCli(['login', '-method=github', '-token-only'], { env }));
  await failOver(a, b);
  assert.deepEqual((await b.call(...LOGIN)).json.auth.policies, ['default', 'dev']);
  await expectRenewals(b, github, login.stdout.trim());
  assert.match(readFileSync(log, 'utf8'), /"display_name":"github-Ann"/);
  assert.doesNotMatch(readFileSync(log, 'utf8'), new RegExp(ANNS_TOKEN));
});

test('a performance secondary logs members in, renews their tokens, and forwards changes', async (t) => {
  const [primary, secondary] = await Promise.all([startSite(t, 'eu'), startSite(t, 'us')]);
  const github = await setUp(t, primary);
  const policy = 'path "auth/github/*" { capabilities = ["create", "update"] }';
  await primary.putPolicy('dev', policy);
  await joinPerformanceSet(primary, secondary);
  const token: string = (await secondary.call(...LOGIN)).json.auth.client_token;
  await expectRenewals(secondary, github, token);
  await secondary.call('POST', 'auth/github/map/users/bob', { value: 'b' }, { token });
  await secondary.call('POST', 'auth/github/config', { organization: 'rival' }, { token });
  assert.equal((await primary.read('auth/github/map/users/bob')).value, 'b');
  assert.equal((await primary.read('auth/github/config')).organization_id, RIVAL);
});
