/** Login MFA on real servers. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { passcodeOf } from '../../core/src/backends/engines/identity/mfa/testing/passcode.ts';
import {
  failOver,
  joinPerformanceSet,
  type Site,
  startPair,
  startSite,
} from '../../tools/cluster/builder.ts';

const TOTP = 'identity/mfa/method/totp';
const NO_TOKEN = { token: '' };

/** The users ann and bob at an enforced mount. Returns the method, and the URL of ann's secret. */
async function enforce(site: Site): Promise<{ readonly method: string; readonly url: string }> {
  await site.must('POST', 'sys/auth/userpass', { type: 'userpass' });
  for (const name of ['ann', 'bob'])
    await site.must('POST', `auth/userpass/users/${name}`, { password: 'p' });
  const settings = { issuer: 'Acme', method_name: 'phone', digits: 8, enable_self_enrollment: true };
  const { method_id } = (await site.must('POST', TOTP, settings)).data;
  const { entity_id } = (await logIn(site, 'ann')).json.auth;
  const { url } = (await site.must('POST', `${TOTP}/admin-generate`, { method_id, entity_id })).data;
  const enforcement = { mfa_method_ids: method_id, auth_method_types: 'userpass' };
  await site.must('POST', 'identity/mfa/login-enforcement/all', enforcement);
  return { method: method_id, url };
}

function logIn(site: Site, name: string, passcode?: string) {
  const headers = passcode === undefined ? {} : { 'x-vault-mfa': `phone:${passcode}` };
  return site.call('POST', `auth/userpass/login/${name}`, { password: 'p' }, { ...NO_TOKEN, headers });
}

function validate(site: Site, mfa_request_id: string, passcode: string) {
  return site.call(
    'POST',
    'sys/mfa/validate',
    { mfa_request_id, mfa_payload: { phone: [passcode] } },
    NO_TOKEN,
  );
}

test('a login begun on the primary ends on the promoted secondary, and no passcode or secret is audited', async (t) => {
  const { a, b } = await startPair(t);
  const file = await a.auditToFile(join(b.node.folder, 'audit.log'));
  await a.must('PUT', 'sys/config/auditing/request-headers/x-vault-mfa', { hmac: false });
  const { url } = await enforce(a);
  const now = Date.now();
  const [used, next] = [passcodeOf(url, now), passcodeOf(url, now + 30_000)];
  const login = ['login', '-no-store', '-method=userpass', 'username=ann', 'password=p'];
  assert.match((await a.cli(login.toSpliced(1, 0, `-mfa=phone:${used}`), NO_TOKEN)).stdout, /token +hvs\./);
  assert.match((await a.cli(login.toSpliced(1, 0, `-mfa=phone:${used}`), NO_TOKEN)).stderr, /used already/);
  const tokenOnly = await a.cli(login.toSpliced(1, 1, '-token-only'), NO_TOKEN);
  assert.deepEqual([tokenOnly.status, tokenOnly.stdout], [2, '']);
  const pending = /mfa_request_id +(\S+)/.exec((await a.cli(login, NO_TOKEN)).stdout)?.[1] ?? '';
  await failOver(a, b);
  assert.equal((await logIn(b, 'ann', used)).status, 403);
  assert.equal((await validate(b, pending, used)).status, 403);
  const { client_token: token } = (await validate(b, pending, next)).json.auth;
  assert.equal(await b.statusOf('auth/token/lookup-self', token), 200);
  const log = readFileSync(file, 'utf8');
  assert.match(log, /"path":"sys\/mfa\/validate".*failed to satisfy enforcement/);
  for (const secret of [used, next, pending, new URL(url).searchParams.get('secret')])
    assert.doesNotMatch(log, new RegExp(`\\b${secret}\\b`));
});

test('a performance secondary requires the passcode, and a user enrolls there for the whole set', async (t) => {
  const [primary, secondary] = await Promise.all([startSite(t, 'eu'), startSite(t, 'us')]);
  const { method, url } = await enforce(primary);
  await joinPerformanceSet(primary, secondary);
  const passcode = passcodeOf(url, Date.now());
  const statuses = await Promise.all(
    [1, 2].map(async () => (await logIn(secondary, 'ann', passcode)).status),
  );
  assert.deepEqual(statuses.sort(), [200, 403]);

  const { mfa_request_id } = (await logIn(secondary, 'bob')).json.auth.mfa_requirement;
  const enrollment = { mfa_request_id, mfa_method_id: method };
  const own = (await secondary.must('POST', `${TOTP}/self-enroll`, enrollment, NO_TOKEN)).data.url;
  assert.equal((await validate(secondary, mfa_request_id, passcodeOf(own, Date.now()))).status, 200);
  assert.equal((await logIn(primary, 'bob', passcodeOf(own, Date.now() + 30_000))).status, 200);
});
