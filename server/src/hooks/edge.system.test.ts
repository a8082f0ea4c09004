import assert from 'node:assert/strict';
import { createHmac } from 'node:crypto';
import { once } from 'node:events';
import { closeSync, readFileSync, writeFileSync } from 'node:fs';
import { createServer, type IncomingMessage, type RequestListener, type Server } from 'node:http';
import { createServer as createTlsServer } from 'node:https';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { after, type TestContext, test } from 'node:test';
import { promisify } from 'node:util';
import { createScope } from '@holdfast/core/base/scope';
import koffi from 'koffi';
import { writeTlsFiles } from '../../../tools/cluster/certificates.ts';
import { until } from '../../../tools/cluster/node.ts';
import { listenLocally } from '../../../tools/cluster/ports.ts';
import { scratchFolder } from '../../../tools/scratch-folder.ts';
import { withVariables } from '../outside/testing/proxies.ts';
import { EVENT, edgeOf, execStanza, runHook } from './testing/configured.ts';

const folder = scratchFolder({ after }, 'holdfast-hooks-');

const httpStanza = (url: string, more = 'secret = "s"') => `hook "http" {\n url = "${url}"\n${more}\n}`;

async function listen(t: TestContext, server: Server): Promise<string> {
  const port = await listenLocally(server);
  t.after(() => server.close().closeAllConnections());
  return `127.0.0.1:${port}`;
}

async function receiver(t: TestContext, respond: RequestListener = (_, response) => response.end()) {
  const got: { request: IncomingMessage; body: string }[] = [];
  const server = createServer(async (request, response) => {
    got.push({ request, body: await text(request) });
    respond(request, response);
  });
  return { url: `http://${await listen(t, server)}`, got, server };
}

test('a request is signed with the same key, however the secret is written', async (t) => {
  const { url, got } = await receiver(t);
  const started = Math.floor(Date.now() / 1000) - 1;
  const key = 'correct horse battery st?ple';
  const file = join(folder, 'secret');
  writeFileSync(file, `\uFEFF${key}\r\n`);
  const encoded = (['base64', 'base64url'] as const).map(
    (form) => `whsec_${Buffer.from(key).toString(form)}`,
  );
  for (const secret of [...[key, ...encoded].map((one) => `secret = "${one}"`), `secret_file = "${file}"`]) {
    const outcome = await runHook(httpStanza(url, `${secret}\nheaders = { Authorization = "Bearer t" }`));
    assert.equal(outcome.error, null);
    const { request, body } = got.pop() ?? assert.fail();
    const timestamp = String(request.headers['webhook-timestamp']);
    assert.match(timestamp, /^\d{10}$/);
    assert.ok(Number(timestamp) >= started && Number(timestamp) <= Date.now() / 1000, timestamp);
    const mac = createHmac('sha256', key).update(`event-1.${timestamp}.${body}`).digest('base64');
    assert.deepEqual(JSON.parse(body), EVENT);
    assert.partialDeepStrictEqual(request.headers, {
      authorization: 'Bearer t',
      'webhook-id': 'event-1',
      'webhook-signature': `v1,${mac}`,
    });
  }
});

test('a redirect is a failure, and an endless response is cut off', async (t) => {
  const { url, got } = await receiver(t, ({ url = '' }, response) =>
    response.writeHead(Number(url.slice(1)), { location: '/200' }).write('x'.repeat(10_000)),
  );
  assert.deepEqual(await runHook(httpStanza(`${url}/307`)), { error: 'HTTP 307', output: 'x'.repeat(4096) });
  assert.equal(got.length, 1);
  assert.equal((await runHook(httpStanza(`${url}/200`))).error, null);
});

test('a private CA is trusted only when the hook names it', async (t) => {
  const { caFile, certFile, keyFile } = await writeTlsFiles(folder, { hosts: ['127.0.0.1'] });
  const pair = { cert: readFileSync(certFile), key: readFileSync(keyFile) };
  const url = `https://${await listen(
    t,
    createTlsServer(pair, (_, response) => response.end()),
  )}`;
  assert.equal((await runHook(httpStanza(url))).error, 'connection failed');
  assert.equal((await runHook(httpStanza(url, `secret = "s"\ntls_ca_file = "${caFile}"`))).error, null);
});

/** A program whose child sends a request to `url`. */
function parentOfClient(url: string): readonly string[] {
  return ['sh', '-c', '"$0" -e "http.get(process.argv[1])" "$1" & wait', process.execPath, url];
}

test("the timeout ends a request, and kills a program's children", async (t) => {
  const { url, server } = await receiver(t, () => undefined);
  const stanzas = [
    httpStanza(url, 'secret = "s"\ntimeout = 1'),
    execStanza(parentOfClient(url), {}, 'timeout = 1'),
  ];
  for (const { error } of await Promise.all(stanzas.map((stanza) => runHook(stanza))))
    assert.equal(error, 'timed out after 1 s');
  await until('no request is open', async () => (await promisify(server.getConnections).call(server)) === 0);
});

test("a cancellation ends a request, and kills a program's children", async (t) => {
  const { url, server } = await receiver(t, () => undefined);
  for (const stanza of [httpStanza(url), execStanza(parentOfClient(url))]) {
    const { signal, end } = createScope();
    const outcome = edgeOf(stanza).hooks[0]?.run(EVENT, signal);
    const [, response] = await once(server, 'request');
    await Promise.all([once(response, 'close'), end()]);
    assert.ok((await outcome)?.error);
  }
});

test("a program gets the event and its own variables, but neither a shell nor the server's secrets", async (t) => {
  withVariables(t, { VAULT_TOKEN: 'of-the-seal', REGION: 'eu' });
  assert.deepEqual(JSON.parse((await runHook(execStanza(['cat']))).output), EVENT);
  assert.equal((await runHook(execStanza(['echo', '$HOME; *', 'a,b']))).output, '$HOME; * a,b');
  const { output } = await runHook(execStanza(['env'], { OWN: '1' }, 'pass_env = ["REGION", "UNSET"]'));
  for (const line of ['OWN=1', 'REGION=eu', 'HOLDFAST_EVENT_EPOCH=2'])
    assert.ok(output.split('\n').includes(line), line);
  assert.doesNotMatch(output, /of-the-seal|UNSET/);
});

test('a program inherits no open file of the server', async (t) => {
  const inheritable = koffi.load(null).func('int open(const char *path, int flags)')(folder, 0);
  t.after(() => closeSync(inheritable));
  assert.equal((await runHook(execStanza(['test', '-d', `/dev/fd/${inheritable}`]))).error, 'exit status 1');
});

test('a failed program leaves its status and the end of its output', async () => {
  const { error, output } = await runHook(execStanza(['sh', '-c', 'seq 100000; exit 3']));
  assert.deepEqual([error, output.length <= 4096, output.endsWith('100000')], ['exit status 3', true, true]);
  assert.equal(
    (await runHook(execStanza([join(folder, 'absent')]))).error,
    'the program could not be started',
  );
});

test('each check of the public address has its own connection', async (t) => {
  const { url, got } = await receiver(t);
  const { publicAddress } = edgeOf(`public_addr = "${url}/"`);
  for (const _ of [1, 2]) await publicAddress?.readHealth(createScope().signal);
  assert.equal(got[0]?.request.url, '/v1/sys/health');
  assert.equal(new Set(got.map(({ request }) => request.socket)).size, 2);
});

test('events are selected by name, by kind of replication or by change', () => {
  const selected = (events: string) =>
    edgeOf(execStanza(['true'], {}, `events = ${events}`)).hooks[0]?.events;
  assert.deepEqual(selected('["promote", "dr.fence"]'), ['dr.promote', 'dr.fence', 'performance.promote']);
  assert.equal(selected('"dr.*"')?.length, 6);
});

test('a bad block stops the start', () => {
  const url = 'https://127.0.0.1:1';
  const exec = (more: string) => execStanza(['true'], {}, more);
  const cases: readonly [string, RegExp][] = [
    ['hook "mail" {}', /must be "http" or "exec"/],
    ['hook "exec" {}', /"command" must list/],
    ['hook "exec" { command = "echo hello" }', /no shell runs it/],
    [exec('events = ["dr.promot"]'), /unknown event "dr.promot".*dr.promote/],
    [exec('events = []'), /"events" is empty/],
    [exec('timeout = 0'), /"timeout" must be/],
    [exec('name = "a b"'), /"name" must have/],
    [exec('run_as = "nobody"'), /unknown setting "run_as"/],
    [`${exec('')}\n${exec('')}`, /is called "exec" too/],
    [httpStanza('127.0.0.1:1'), /"url" must be/],
    [httpStanza(url, ''), /either "secret" or "secret_file"/],
    [httpStanza(url, 'secret = " "'), /is empty/],
    [httpStanza(url, 'secret = "whsec_!!"'), /not base64/],
    [httpStanza(url, `secret_file = "${folder}/absent"`), /c.hcl:1.*ENOENT/],
    [httpStanza(url, 'secret = "s"\nheaders = { Webhook-Id = "1" }'), /cannot set "Webhook-Id"/],
    ['public_addr = "vault"', /"public_addr" must be a URL/],
  ];
  for (const [stanza, message] of cases) assert.throws(() => edgeOf(stanza), message);
});
