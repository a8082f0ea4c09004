/** docs/applications.md and docs/transit.md, run as written: operators set up each login, and the application reads its secret by it. */
import assert from 'node:assert/strict';
import { execFileSync, spawn } from 'node:child_process';
import { generateKeyPairSync, type KeyObject } from 'node:crypto';
import { readFileSync, writeFileSync } from 'node:fs';
import { delimiter, join } from 'node:path';
import { test } from 'node:test';
import { startSite } from '../../../tools/cluster/builder.ts';
import { resultOf } from '../../../tools/cluster/cli.ts';
import { signJwt } from '../../../tools/cluster/jwt.ts';
import { ROOT } from '../../../tools/layers.ts';
import { scratchFolder } from '../../../tools/scratch-folder.ts';

type Block = { readonly by: 'operator' | 'application'; readonly script: string };

/** What the page shows for Kubernetes needs a cluster of it; `tests/acceptance/jwt.test.ts` plays one. */
/** These logins need a directory, AWS or GitHub. */
const EXTERNAL_LOGINS = /^## (?:LDAP|AWS|GitHub) login\n.*?(?=^## )/gms;

function blocksOf(page: string): readonly Block[] {
  return [...page.replace(EXTERNAL_LOGINS, '').matchAll(/^```sh(?: (\w+))?\n(.*?)^```$/gms)]
    .filter(([, by]) => by !== 'kubernetes')
    .map(([, by, script = '']) => ({ by: by === 'application' ? 'application' : 'operator', script }));
}

/** A token as a build server signs it. */
function jobToken(privateKey: KeyObject): string {
  const now = Math.floor(Date.now() / 1000);
  const claims = {
    iss: 'https://ci.example.com',
    sub: 'project:shop',
    aud: 'holdfast',
    iat: now,
    exp: now + 600,
  };
  return signJwt({ alg: 'RS256', typ: 'JWT' }, claims, privateKey);
}

/** A CA, and the client certificate that it issues to the shop. */
function writeClientCertificate(folder: string): void {
  const request = 'req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes';
  const issued = '-CA clients-ca.pem -CAkey ca-key.pem -addext basicConstraints=CA:FALSE';
  for (const options of [
    '-subj /CN=clients -keyout ca-key.pem -out clients-ca.pem',
    `-subj /CN=shop.example.com -keyout shop-key.pem -out shop.pem ${issued}`,
  ])
    execFileSync('openssl', `${request} ${options}`.split(' '), { cwd: folder, stdio: 'pipe' });
}

test('every login of the page gives the application its secret', async (t) => {
  const site = await startSite(t, 'applications');
  const folder = scratchFolder(t, 'holdfast-applications-');
  const { privateKey, publicKey } = generateKeyPairSync('rsa', { modulusLength: 2048 });
  writeFileSync(join(folder, 'issuer.pem'), publicKey.export({ type: 'spki', format: 'pem' }));
  writeFileSync(join(folder, 'password'), 'correct horse');
  writeClientCertificate(folder);
  const env = {
    ...site.node.clientEnv(),
    HOME: folder,
    CI_JOB_TOKEN: jobToken(privateKey),
    PATH: `${join(ROOT, 'bin')}${delimiter}${process.env['PATH']}`,
  };
  const run = async (script: string, token: string) => {
    const options = { cwd: folder, env: { ...env, ...(token !== '' && { VAULT_TOKEN: token }) } };
    const { status, stdout, stderr } = await resultOf(spawn('sh', ['-euc', script], options));
    assert.equal(status, 0, `${script}\n${stdout}${stderr}`);
    return stdout;
  };

  const said: string[] = [];
  let known = '';
  const pages = ['applications.md', 'transit.md'].map((name) =>
    readFileSync(join(ROOT, 'docs', name), 'utf8'),
  );
  for (const { by, script } of pages.flatMap(blocksOf)) {
    if (by === 'operator') {
      await run(script, site.rootToken);
      continue;
    }
    // An application logs in once, and uses its token in the later blocks.
    const output = await run(`${known}\n${script}`, '');
    said.push(output.trim());
    const login = script.split('\n').find((line) => line.startsWith('export VAULT_TOKEN='));
    if (login !== undefined) known = login;
  }
  const [approle, curl = '', jwt, cert, person = '', team, transit, rewrapped = ''] = said;
  assert.deepEqual([approle, jwt, cert, team, transit], ['s3cret', 's3cret', 's3cret', 't3am', 'card 4711']);
  assert.deepEqual(JSON.parse(curl).auth.policies, ['default', 'shop']);
  assert.match(rewrapped, /^vault:v2:/);
  assert.match(person, /^hvs\./);
});
