/** The command line logs in by every method at a real server, and imports a key into transit. */
import assert from 'node:assert/strict';
import { generateKeyPairSync, sign } from 'node:crypto';
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { delimiter, join } from 'node:path';
import { test } from 'node:test';
import { CLIENT, testIssuer } from '@holdfast/core/backends/auth/jose/testing/issuer';
import { nodeCrypto } from '@holdfast/server/crypto/node-crypto';
import { type Site, startSite } from '../../tools/cluster/builder.ts';
import { type CliResult, runCli } from '../../tools/cluster/cli.ts';
import { until } from '../../tools/cluster/node.ts';
import { freePort } from '../../tools/cluster/ports.ts';
import { scratchFolder } from '../../tools/scratch-folder.ts';
import { serveOutside } from './outside.ts';

/** The policies of the token that a login printed. */
async function policies(site: Site, { stdout, stderr }: CliResult): Promise<readonly string[]> {
  assert.match(stdout, /^hv[sb]\./, stderr);
  const { data } = await site.must('GET', 'auth/token/lookup-self', undefined, { token: stdout.trim() });
  return data.policies;
}

test('users and machines log in by the command line', async (t) => {
  const site = await startSite(t, 'login');
  const { server: issuer, caPem } = await serveOutside(t, (url) => testIssuer(nodeCrypto(), url, Date.now));
  const port = await freePort();
  const redirect = `http://127.0.0.1:${port}/oidc/callback`;
  for (const type of ['approle', 'jwt', 'oidc', 'userpass']) {
    await site.command('auth', 'enable', type);
  }
  const found = { oidc_discovery_url: issuer.url, oidc_discovery_ca_pem: caPem };
  const role = { user_claim: 'sub', token_policies: 'app' };
  await site.must('POST', 'auth/jwt/config', found);
  await site.must('POST', 'auth/jwt/role/ci', { ...role, role_type: 'jwt', bound_audiences: 'ci' });
  const client = { oidc_client_id: CLIENT.id, oidc_client_secret: CLIENT.secret };
  await site.must('POST', 'auth/oidc/config', { ...found, ...client });
  await site.must('POST', 'auth/oidc/role/dev', { ...role, allowed_redirect_uris: redirect });
  await site.must('POST', 'auth/userpass/users/ann', { password: 'a b', token_policies: 'app' });
  await site.must('POST', 'auth/approle/role/app', { token_policies: 'app' });
  const id = await site.read('auth/approle/role/app/role-id');
  const { data: secret } = await site.must('POST', 'auth/approle/role/app/secret-id', {});

  const login = (args: readonly string[], stdin = '') =>
    site.cli(['login', '-token-only', ...args], { token: '', stdin });
  const jwt = await issuer.sign({ sub: 'job', aud: 'ci' });
  for (const logged of [
    await login(['-method=approle', `role_id=${id.role_id}`, 'secret_id=-'], `${secret.secret_id}\n`),
    await login(['-method=jwt', 'role=ci', 'jwt=-'], `${jwt}\n`),
    await login(['-method=userpass', 'username=ann'], 'a b\n'),
  ]) {
    assert.deepEqual(await policies(site, logged), ['app', 'default']);
  }

  // A fake browser that records its URL. The test then visits that URL itself.
  const folder = scratchFolder(t, 'holdfast-login-');
  const visited = join(folder, 'visited');
  const browser = `#!/bin/sh\nprintf %s "$1" > ${visited}.new && mv ${visited}.new ${visited}\n`;
  for (const name of ['xdg-open', 'open']) writeFileSync(join(folder, name), browser, { mode: 0o755 });
  const env = { ...site.node.clientEnv(), PATH: `${folder}${delimiter}${process.env['PATH']}` };
  const options = ['role=dev', 'listenaddress=127.0.0.1', 'callbackhost=127.0.0.1', `port=${port}`];
  const waiting = runCli(['login', '-method=oidc', '-token-only', ...options], { env });
  await until('the browser is opened', async () => existsSync(visited));
  const { code, state, uri } = issuer.logIn(readFileSync(visited, 'utf8'), { sub: 'ann' });
  const page = await fetch(`${uri}?${new URLSearchParams({ code, state })}`);
  assert.match(await page.text(), /You are logged in/);
  assert.deepEqual(await policies(site, await waiting), ['app', 'default']);
});

test('a key of your own signs in transit after its import', async (t) => {
  const site = await startSite(t, 'import');
  await site.command('secrets', 'enable', 'transit');
  const file = join(scratchFolder(t, 'holdfast-login-'), 'key.pem');
  const { privateKey } = generateKeyPairSync('ed25519');
  writeFileSync(file, privateKey.export({ type: 'pkcs8', format: 'pem' }), { mode: 0o600 });
  const imported = await site.cli(['transit', 'import', 'transit/keys/mine', `@${file}`, 'type=ed25519']);
  assert.deepEqual([imported.status, imported.stdout.split('\n').at(-2)], [0, 'Success!'], imported.stderr);
  const input = Buffer.from('text').toString('base64');
  const { data } = await site.must('POST', 'transit/sign/mine', { input });
  assert.equal(data.signature, `vault:v1:${sign(null, Buffer.from('text'), privateKey).toString('base64')}`);
  const second = generateKeyPairSync('ed25519').privateKey.export({ type: 'pkcs8', format: 'der' });
  const args = ['transit', 'import-version', 'transit/keys/mine', '-'];
  assert.equal((await site.cli(args, { stdin: second.toString('base64') })).status, 0);
  assert.equal((await site.read('transit/keys/mine')).latest_version, 2);
});
