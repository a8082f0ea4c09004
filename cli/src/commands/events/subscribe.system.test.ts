import assert from 'node:assert/strict';
import { test } from 'node:test';
import { testCertificates } from '@holdfast/server/http/testing/certificates';
import { OK, openEdge } from '@holdfast/server/http/testing/edge';
import { Publisher } from '@holdfast/server/http/testing/events';
import { run } from '../../run.ts';
import { pretendedHost } from '../../testing/pretended-host.ts';

async function subscribe(env: Record<string, string>, ...args: string[]) {
  const host = pretendedHost({ env: { VAULT_TOKEN: 'token', ...env } });
  const code = await run(host, 'holdfast', ['events', 'subscribe', ...args]);
  return { code, out: host.out(), err: host.err() };
}

const at = ({ port }: { port: number }) => `http://127.0.0.1:${port}`;

test('events are printed line by line until the server ends the subscription', async () => {
  using files = await testCertificates();
  const publisher = new Publisher();
  const settings = { tls_cert_file: files.certFile, tls_key_file: files.keyFile };
  await using edge = await openEdge({ handle: publisher.handle, settings });
  const env = { VAULT_ADDR: `https://127.0.0.1:${edge.port}` };
  assert.match((await subscribe(env, 'kv*')).err, /unknown authority/);
  const flags = [
    '-namespaces=/a/',
    '-namespaces=b*',
    '-filter=operation == write',
    `-ca-cert=${files.caFile}`,
  ];
  const running = subscribe(env, ...flags, 'kv*');
  await publisher.untilSubscribers(1);
  publisher.publish();
  publisher.publish();
  for (const sink of publisher.sinks) sink.end({ kind: 'denied', reason: 'invalid token' });
  const { code, out, err } = await running;
  assert.match(out, /^(?:\{"id":"id".*\}\n){2}$/);
  assert.deepEqual([code, err], [1, 'The subscription ended: invalid token (close code 1008)\n']);
  const [request] = edge.requests;
  assert.deepEqual(
    [request?.path, request?.token, { ...request?.query }],
    [
      'sys/events/subscribe/kv*',
      'token',
      { json: ['true'], namespaces: ['a', 'b*'], filter: ['operation == write'] },
    ],
  );
});

test('-output-policy also names the rule without which no event arrives', async () => {
  await using edge = await openEdge({ handle: new Publisher().handle });
  const { out } = await subscribe({ VAULT_ADDR: at(edge) }, '-output-policy', 'kv*');
  assert.match(out, /^path "sys\/events\/subscribe\/kv\*" \{\n.*\["read"\]\n\}\n(?:#.*\n)+$/);
  assert.match(out, /subscribe_event_types/);
});

test('it follows a redirect, and -timeout ends it with code 0', async () => {
  await using active = await openEdge({ handle: new Publisher().handle });
  await using standby = await openEdge({
    node: { elsewhere: async () => ({ kind: 'redirect', apiAddress: at(active) }) },
  });
  assert.deepEqual(await subscribe({ VAULT_ADDR: at(standby) }, '-timeout=10ms', '*'), {
    code: 0,
    out: '',
    err: '',
  });
});

test('a refusal, and a handshake without a response, exit with code 1', async () => {
  const denied = { ...OK, status: 403, body: Buffer.from('{"errors":["permission denied"]}') };
  await using refusing = await openEdge({ handle: async () => denied });
  await using silent = await openEdge({ handle: () => new Promise(() => undefined) });
  for (const [env, message] of [
    [{ VAULT_ADDR: at(refusing) }, /Code: 403.*permission denied/s],
    [{ VAULT_ADDR: at(silent), VAULT_CLIENT_TIMEOUT: '50ms' }, /context deadline exceeded/],
  ] as const) {
    const { code, err } = await subscribe(env, '*');
    assert.equal(code, 1);
    assert.match(err, message);
  }
});
