import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { join } from 'node:path';
import { test } from 'node:test';
import { until } from '../../../tools/cluster/node.ts';
import { listening } from '../outside/testing/proxies.ts';
import { serverHome } from '../testing/server-process.ts';
import { crc32c } from './gcpckms/crc32c.ts';
import { failsAs, openSeal, ROOT_KEY, stanza } from './testing/open-seal.ts';

/** It begins and ends with bytes of white space. */
const KEY = Buffer.concat([Buffer.from(' '), randomBytes(30), Buffer.from('\n')]);
const OTHER = randomBytes(32).toString('hex');

const fixed = (current_key: string, settings = {}) =>
  stanza('static', { current_key_id: '1', current_key, ...settings });
const transit = (address: string, settings = {}) =>
  stanza('transit', { address, mount_path: 't', key_name: 'k', ...settings });

test('a static key means the same in every encoding and place', async (t) => {
  using home = serverHome();
  const wrapped = await openSeal(t, fixed(KEY.toString('hex'))).wrap();
  const contents = [KEY, Buffer.concat([KEY, Buffer.from('\r\n')]), `\ufeff${KEY.toString('base64')}\r\n`];
  for (const content of contents) {
    writeFileSync(join(home.path, 'key'), content);
    await openSeal(t, fixed(`file://${home.path}/key`)).opens(wrapped);
  }
  await openSeal(t, fixed('env://K'), { K: KEY.toString('base64url') }).opens(wrapped);
  assert.equal(wrapped.keyId, '1');
});

test('a static seal unwraps with its previous key, and names a key that it lacks', async (t) => {
  const wrapped = await openSeal(t, fixed(KEY.toString('hex'))).wrap();
  const previous = { current_key_id: '2', previous_key_id: '1', previous_key: KEY.toString('hex') };
  const rotated = openSeal(t, fixed(OTHER, previous));
  await rotated.opens(wrapped);
  assert.equal((await rotated.wrap()).keyId, '2');
  await failsAs(openSeal(t, fixed(OTHER)).opens(wrapped), 'wrong-key', /does not decrypt/);
  await failsAs(
    openSeal(t, fixed(OTHER, { current_key_id: '2' })).opens(wrapped),
    'wrong-key',
    /"1".*previous_key/,
  );
  await failsAs(
    rotated.opens({ keyId: '1', ciphertext: new Uint8Array(3) }),
    'wrong-key',
    /does not decrypt/,
  );
});

test('a seal whose key file is missing works once the file is there', async (t) => {
  using home = serverHome();
  const seal = openSeal(t, fixed(`file://${home.path}/key`));
  await failsAs(seal.wrap(), 'key-unusable', /ENOENT/);
  home.write('key', OTHER);
  await seal.opens(await seal.wrap());
});

test('the check fails while a static key file is missing or has another key, and the seal keeps its key', async (t) => {
  using home = serverHome();
  home.write('key', KEY.toString('hex'));
  const seal = openSeal(t, fixed(`file://${home.path}/key`));
  const wrapped = await seal.wrap();
  for (const [change, expected] of [
    [() => rmSync(join(home.path, 'key')), /"current_key" names a file that cannot be read/],
    [() => home.write('key', 'short'), /must be 32 bytes/],
    [() => home.write('key', OTHER), /has changed.*restore the file, or send SIGHUP/],
  ] as const) {
    change();
    const { error, opens, keyId } = await seal.check(wrapped);
    assert.match(String(error), expected);
    assert.deepEqual([opens, keyId], [false, undefined], 'no restart, and no rewrap');
    await seal.opens(wrapped);
  }
  home.write('key', KEY.toString('base64'));
  assert.deepEqual(await seal.check(wrapped), { error: undefined, opens: true, keyId: '1' });
});

test('the check uses what the files of a seal hold now', async (t) => {
  using home = serverHome();
  const data = { ciphertext: 'vault:v1:AA==', plaintext: Buffer.from(ROOT_KEY).toString('base64') };
  const server = createServer(({ headers }, response) =>
    response.writeHead(headers['x-vault-namespace'] === 'right' ? 200 : 403).end(JSON.stringify({ data })),
  );
  for (const name of ['token', 'namespace']) home.write(name, 'right');
  const files = { token: `file://${home.path}/token`, namespace: `file://${home.path}/namespace` };
  const address = `http://127.0.0.1:${await listening(t, server)}`;
  const seal = openSeal(t, transit(address, { ...files, disable_renewal: 'true' }));
  const wrapped = await seal.wrap();
  home.write('namespace', 'wrong');
  assert.equal((await seal.check(wrapped)).keyId, undefined);
  writeFileSync(join(home.path, 'namespace'), 'right', 'utf16le');
  assert.match(String((await seal.check(wrapped)).error), /"namespace" is neither UTF-8 nor UTF-16 with a/);
  writeFileSync(join(home.path, 'namespace'), '\uFEFFright\r\n', 'utf16le');
  assert.equal((await seal.check(wrapped)).error, undefined);
  rmSync(join(home.path, 'token'));
  assert.match(String((await seal.check(wrapped)).error), /"token" names a file that cannot be read/);
});

test('only a response about the token ends its renewal', async (t) => {
  const errors = ['path disabled in replication DR secondary mode', undefined, 'lease is not renewable'];
  const server = createServer((_, response) => {
    const error = errors.shift();
    response.writeHead(400).end(error ? JSON.stringify({ errors: [error] }) : '<h1>Bad Request</h1>');
  });
  const { logged } = openSeal(t, transit(`http://127.0.0.1:${await listening(t, server)}`, { token: 't' }));
  await until('the renewal ends', async () => logged.includes('info: the transit token is not renewable'));
  assert.deepEqual(errors, []);
});

test('a call to a silent service ends with its signal', async (t) => {
  const server = createServer();
  const { wrapper } = openSeal(t, transit(`http://127.0.0.1:${await listening(t, server)}`));
  const cancel = new AbortController();
  const call = failsAs(wrapper.wrap(ROOT_KEY, cancel.signal), 'unreachable', /cancelled/);
  const [request] = await once(server, 'request');
  cancel.abort();
  await call;
  await once(request.socket, 'close');
});

test('transit works through an agent on a unix socket, and sends its namespace but no token', async (t) => {
  using home = serverHome();
  const agent = createServer((_, response) => response.end('{"data":{"ciphertext":"vault:v4:AA=="}}'));
  await once(agent.listen(join(home.path, 'agent')), 'listening');
  t.after(() => agent.close());
  const seal = openSeal(t, transit(`unix://${home.path}/agent`, { namespace: 'ns1/', key_id_prefix: 'eu/' }));
  const [{ keyId }, [{ url, headers }]] = await Promise.all([seal.wrap(), once(agent, 'request')]);
  assert.deepEqual(
    [keyId, url, headers['x-vault-namespace'], headers['x-vault-request'], headers['x-vault-token']],
    ['eu/ns1/t/k/v4', '/v1/t/encrypt/k', 'ns1/', 'true', undefined],
  );
});

test('transit reports a server that is not a Vault, and a loop of redirects', async (t) => {
  const server = createServer(({ url = '' }, response) =>
    url.includes('loop') ? response.writeHead(307, { location: url }).end() : response.end('<html>'),
  );
  const address = `http://127.0.0.1:${await listening(t, server)}`;
  await failsAs(openSeal(t, transit(address)).wrap(), 'unreachable', /check the address/);
  await failsAs(openSeal(t, transit(`${address}/loop`)).wrap(), 'unreachable', /redirects more than 3 times/);
});

test('CRC-32C gives the check values of RFC 3720', () => {
  const inputs = [
    new Uint8Array(32),
    new Uint8Array(32).fill(255),
    Uint8Array.from({ length: 32 }, (_, at) => at),
  ];
  assert.deepEqual(inputs.map(crc32c), [0x8a9136aa, 0x62a8ab43, 0x46dd794e]);
});
