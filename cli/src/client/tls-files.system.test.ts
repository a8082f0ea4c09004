import assert from 'node:assert/strict';
import { X509Certificate } from 'node:crypto';
import { mkdirSync, symlinkSync, writeFileSync } from 'node:fs';
import { createServer as createPlainServer, type Server } from 'node:http';
import { createServer } from 'node:https';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { certify, pkcs7Bundle } from '@holdfast/core/base/x509/testing/authority';
import { listenLocally } from '../../../tools/cluster/ports.ts';
import { scratchFolder } from '../../../tools/scratch-folder.ts';
import { run } from '../run.ts';
import { pretendedHost } from '../testing/pretended-host.ts';
import { selfSigned } from '../testing/self-signed.ts';

const folder = scratchFolder({ after }, 'holdfast-tls-');

const pair = selfSigned();
const address = await listening(createServer(pair, (_request, response) => response.end('{"data":{"a":1}}')));

async function listening(server: Server): Promise<string> {
  const port = await listenLocally(server);
  after(() => server.close());
  return `https://127.0.0.1:${port}`;
}

function file(name: string, content: string | Buffer): string {
  writeFileSync(join(folder, name), content);
  return join(folder, name);
}

/** The error of a read with these variables; '' after a success. */
async function errorWith(env: Readonly<Record<string, string>>): Promise<string> {
  const host = pretendedHost({ env: { VAULT_ADDR: address, VAULT_TOKEN: 't', ...env } });
  const code = await run(host, 'vault', ['read', 'a/b']);
  assert.equal(code, host.err() === '' ? 0 : 2);
  return host.err();
}

const VAULT_CACERT = file('ca.pem', pair.cert);

test('a failed handshake names the variable that fixes it', async () => {
  assert.match(await errorWith({}), /unknown authority\n\nSet VAULT_CACERT /);
  assert.match(
    await errorWith({ VAULT_CACERT, VAULT_TLS_SERVER_NAME: 'other' }),
    /\n\n.* VAULT_TLS_SERVER_NAME /,
  );
  assert.match(
    await errorWith({ VAULT_ADDR: await listening(createPlainServer()) }),
    /\n\n.* with http:\/\//,
  );
});

test('every certificate of a file counts, however the file was saved or joined', async () => {
  const stranger = await certify('CN=Stranger', { authority: {} });
  for (const content of [
    Buffer.from(`\ufeff${pair.cert}`, 'utf16le'),
    `${stranger.pem.trim()}\ufeff${pair.cert}`,
    Buffer.from(pkcs7Bundle(stranger, { ...stranger, der: new X509Certificate(pair.cert).raw }).der),
  ]) {
    assert.equal(await errorWith({ VAULT_CACERT: file('joined', content) }), '');
  }
});

test('a CA file without a PEM certificate is named as the cause', async () => {
  for (const content of ['', pair.key, new X509Certificate(pair.cert).raw]) {
    assert.match(
      await errorWith({ VAULT_CACERT: file('wrong', content) }),
      /wrong contains no PEM certificate/,
    );
  }
  const unmarked = file('unmarked', Buffer.from(pair.cert, 'utf16le'));
  assert.match(await errorWith({ VAULT_CACERT: unmarked }), /unmarked is neither UTF-8 nor UTF-16 with a/);
  const windows = `\uFEFF${pair.cert.replaceAll('\n', '\r\n')}`;
  assert.equal(await errorWith({ VAULT_CACERT: file('windows.pem', windows) }), '');
});

test('a CA folder may contain a dangling symlink', async () => {
  mkdirSync(join(folder, 'all'));
  symlinkSync('gone.pem', join(folder, 'all', 'dead.0'));
  file('all/ca.pem', pair.cert);
  assert.equal(await errorWith({ VAULT_CAPATH: join(folder, 'all') }), '');
});

test('a client key that does not fit its certificate is named', async () => {
  const withKey = (key: string) =>
    errorWith({ VAULT_CACERT, VAULT_CLIENT_CERT: VAULT_CACERT, VAULT_CLIENT_KEY: file('key.pem', key) });
  for (const key of [pair.cert, selfSigned().key]) {
    assert.match(await withKey(key), /key.pem must contain the private key of .*ca.pem/);
  }
  assert.equal(await withKey(pair.key), '');
});
