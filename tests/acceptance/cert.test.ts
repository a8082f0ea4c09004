/** Logins with client certificates at real servers, by API and command line, before and after a promotion. */
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { certify, chainPem, revocationList } from '@holdfast/core/base/x509/testing/authority';
import { failOver, startPair } from '../../tools/cluster/builder.ts';

test('a client logs in with its certificate, and its token, role and revocation survive a promotion', async (t) => {
  const root = await certify('CN=Root', { authority: {} });
  const middle = await certify('CN=Middle', { issuer: root, authority: {} });
  const web = await certify('CN=web', { issuer: middle });
  const stolen = await certify('CN=stolen', { issuer: middle });
  const shows = { cert: chainPem(web, middle), key: web.keyPem };
  const { a, b } = await startPair(t);
  await a.must('POST', 'sys/auth/cert', { type: 'cert' });
  await a.must('POST', 'auth/cert/certs/web', { certificate: root.pem, token_period: '1h' });
  await a.must('POST', 'auth/cert/crls/stolen', { crl: (await revocationList(middle, [stolen])).pem });
  const login = (site: typeof a, shown: typeof shows) =>
    site.call('POST', 'auth/cert/login', {}, { token: '', shows: shown });
  const { status, json } = await login(a, shows);
  assert.equal(status, 200);
  const token = json.auth.client_token;

  const { folder } = a.node;
  const [certFile, keyFile] = [join(folder, 'client.pem'), join(folder, 'client-key.pem')];
  writeFileSync(certFile, shows.cert);
  writeFileSync(keyFile, shows.key, { mode: 0o600 });
  const flags = ['-method=cert', `-client-cert=${certFile}`, `-client-key=${keyFile}`, '-token-only'];
  const printed = await a.cli(['login', ...flags], { token: '' });
  assert.match(printed.stdout, /^hvs\./, printed.stderr);

  await failOver(a, b);
  assert.equal((await b.call('POST', 'auth/token/renew-self', {}, { token, shows })).status, 200);
  assert.equal((await b.call('POST', 'auth/token/renew-self', {}, { token })).status, 400);
  assert.equal((await login(b, shows)).status, 200);
  const refused = await login(b, { cert: chainPem(stolen, middle), key: stolen.keyPem });
  assert.match(refused.text, /no chain matching all constraints/);
});
