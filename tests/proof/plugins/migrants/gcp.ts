/** The GCP login, external in Vault too. Its registered environment points Google's SDK at a mock. */
import { generateKeyPairSync } from 'node:crypto';
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { join } from 'node:path';
import type { Cleanup } from '../../../../tools/cluster/builder.ts';
import { signJwt } from '../../../../tools/cluster/jwt.ts';
import { freePort } from '../../../../tools/cluster/ports.ts';
import { insist, Site } from '../../../../tools/cluster/site.ts';
import { must, needPlugin } from '../../../../tools/need.ts';
import { scratchFolder } from '../../../../tools/scratch-folder.ts';
import type { SetUp } from '../migrant.ts';
import { migratingLogin } from './login.ts';

const ACCOUNT = { email: 'app@shop.example', uniqueId: '1234567890', projectId: 'shop' };
const KEY_ID = 'one';

export const gcp: SetUp = async (t, vault, directory) => {
  const binary = directory.add(needPlugin('vault-plugin-auth-gcp'));
  const { host, signJwt } = await startGoogle(t);
  await vault.must('PUT', 'sys/plugins/catalog/auth/google', {
    ...binary,
    version: 'v0.22.0',
    env: [`GCE_METADATA_HOST=${host}`],
  });
  await vault.must('POST', 'sys/auth/gcp', { type: 'google' });
  const url = `http://${host}`;
  await vault.must('POST', 'auth/gcp/config', {
    custom_endpoint: { api: url, iam: url, crm: url, compute: url },
  });
  await vault.must('POST', 'auth/gcp/role/app', {
    type: 'iam',
    bound_service_accounts: ACCOUNT.email,
    token_policies: 'app',
    token_ttl: '1h',
  });
  return migratingLogin(vault, async ({ node }) => {
    const jwt = signJwt({ sub: ACCOUNT.email, aud: 'vault/app', exp: Math.floor(Date.now() / 1000) + 600 });
    return (await insist(new Site(node), 'auth/gcp/login', { role: 'app', jwt })).auth;
  });
};

/** The metadata server, the public keys and the IAM API, with one service account. */
async function startGoogle(t: Cleanup) {
  const { privateKey } = generateKeyPairSync('rsa', { modulusLength: 2048 });
  const folder = scratchFolder(t, 'holdfast-google-');
  const keyFile = join(folder, 'key.pem');
  writeFileSync(keyFile, privateKey.export({ type: 'pkcs8', format: 'pem' }));
  const answers = Object.entries({
    '/service-accounts/default/token': { access_token: 'access', token_type: 'Bearer', expires_in: 3600 },
    '/x509/': { [KEY_ID]: must('openssl', ['req', '-x509', '-new', '-subj', '/CN=app', '-key', keyFile]) },
    '/serviceAccounts/': ACCOUNT,
  });
  const port = await freePort();
  const server = createServer(({ url = '' }, response) => {
    const [, body] = answers.find(([part]) => url.includes(part)) ?? [];
    response.writeHead(body === undefined ? 404 : 200, { connection: 'close' }).end(JSON.stringify(body));
  }).listen(port, '127.0.0.1');
  t.after(() => server[Symbol.asyncDispose]());
  await once(server, 'listening');
  return {
    host: `127.0.0.1:${port}`,
    signJwt: (claims: object) => signJwt({ alg: 'RS256', kid: KEY_ID }, claims, privateKey),
  };
}
