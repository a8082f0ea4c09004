/** Requests through several workers behave as on one thread. */
import assert from 'node:assert/strict';
import { verify } from 'node:crypto';
import { test } from 'node:test';
import { untilIdle } from '../../base/testing/env.ts';
import { testDevice } from '../../model/audit/testing/device.ts';
import { termOf } from '../../storage/barrier/envelope.ts';
import { decodeRecord } from '../../storage/ledger/wal/record.ts';
import { servedSite, statuses } from '../../testing/served.ts';
import type { Answer } from '../../testing/sites.ts';

const times = (count: number, send: (n: number) => Promise<Answer>) =>
  Promise.all(Array.from({ length: count }, (_, n) => send(n)));

test('a worker reads every acknowledged write, whichever thread made it', async () => {
  const { site, one, two } = await servedSite();
  assert.equal(await two.get('x'), undefined);
  for (let n = 0; n < 6; n++) {
    const [writing, reading] = n % 2 === 0 ? [one, two] : [two, one];
    assert.equal((await writing.put('x', n)).at('data.version'), n + 1);
    assert.deepEqual([await reading.get('x'), await writing.get('x')], [n, n]);
  }
  await one.put('folder/y', 1);
  assert.deepEqual((await two.send('list', 'kv/metadata/')).at('data.keys'), ['folder/', 'x']);
  await one.send('delete', 'kv/metadata/x');
  assert.equal(await two.get('x'), undefined);
  await site.send('delete', 'sys/mounts/kv');
  assert.equal((await two.try('read', 'kv/data/folder/y')).status, 404);
});

test('a cached read needs no message to the writer', async () => {
  const { one } = await servedSite();
  await one.put('x', 1);
  await one.get('x');
  one.worker.toWriter.hold();
  assert.equal(await one.get('x'), 1);
});

test('a revocation and a changed policy hold on every worker at once', async () => {
  const { site, one, two } = await servedSite();
  const allow = (path: string) =>
    site.write('sys/policies/acl/p', { policy: `path "${path}" { capabilities = ["read"] }` });
  await allow('kv/*');
  await one.put('x', 1);
  const token = (await one.send('update', 'auth/token/create', { policies: ['p'] })).text(
    'auth.client_token',
  );
  const reads = async () => [
    (await one.send('read', 'kv/data/x', {}, token)).status,
    (await two.send('read', 'kv/data/x', {}, token)).status,
  ];
  assert.deepEqual(await reads(), [200, 200]);
  await allow('other/*');
  assert.deepEqual(await reads(), [403, 403]);
  await allow('kv/*');
  assert.deepEqual(await reads(), [200, 200]);
  await site.write('auth/token/revoke', { token });
  assert.deepEqual(await reads(), [403, 403]);
});

test('a write whose token is revoked on its way to the writer is refused', async () => {
  const { site, one } = await servedSite();
  const token = (await one.send('update', 'auth/token/create')).text('auth.client_token');
  const write = (value: number) => one.try('update', 'kv/data/x', { data: { value } }, token);
  await write(1);
  await write(2);
  const deliver = one.worker.toWriter.hold();
  const late = write(3);
  await untilIdle();
  await site.write('auth/token/revoke', { token });
  deliver();
  assert.equal((await late).status, 403);
  assert.equal(await one.get('x'), 2);
});

test('a write that a root key rotation overtakes is stored under the new key', async () => {
  const { site, one } = await servedSite();
  const { barrier } = site.vault.core;
  for (const value of [1, 2]) await one.put('x', value);
  const deliver = one.worker.toWriter.hold();
  const late = one.try('update', 'kv/data/x', { data: { value: 3 } });
  await untilIdle();
  await site.write('sys/rotate/root');
  const { index } = barrier.ledger.head();
  deliver();
  assert.equal((await late).at('data.version'), 3);
  const ops = (await barrier.ledger.read(index + 1, 1e6)).flatMap(({ bytes }) => decodeRecord(bytes).ops);
  const terms = ops.flatMap(({ value }) => (value ? [termOf(value)] : []));
  assert.deepEqual(new Set(terms), new Set([barrier.keyStatus().term]));
});

test('a check-and-set race has one winner, and plain writes of one secret all get a version', async () => {
  const { site, one, audit, enableAudit } = await servedSite();
  await enableAudit();
  const write = (options: object) => site.send('update', 'kv/data/x', { data: {}, options });
  for (let cas = 0; cas < 3; cas++)
    assert.deepEqual(statuses(await times(6, () => write({ cas }))), { 200: 1, 400: 5 });
  const versions = (await times(20, () => write({}))).map((answer) => answer.at('data.version'));
  assert.equal(new Set(versions).size, 20);
  for (const type of ['request', 'response'])
    assert.equal(audit.lines.filter((line) => line.includes(type)).length, 38, `one ${type} line each`);
  assert.equal((await one.send('read', 'kv/metadata/x')).at('data.current_version'), 23);
});

test('a token has exactly its uses, and a refusal takes one', async () => {
  const { site, one, two } = await servedSite();
  await one.put('x', 1);
  const create = async (uses: number) =>
    (await one.send('update', 'auth/token/create', { num_uses: uses })).text('auth.client_token');
  const token = await create(5);
  const answers = await times(12, () => site.send('read', 'kv/data/x', {}, token));
  assert.deepEqual(statuses(answers), { 200: 5, 403: 7 });
  const other = await create(2);
  assert.equal((await one.try('read', 'kv/data/none', {}, other)).status, 404);
  assert.equal((await two.send('read', 'kv/data/x', {}, other)).status, 200);
  assert.equal((await one.send('read', 'kv/data/x', {}, other)).status, 403);
});

test('a rate limit counts the requests of all workers, and one that is handed over only once', async () => {
  const { site, one, two } = await servedSite();
  await one.put('x', 1);
  await site.write('sys/quotas/config', { enable_rate_limit_response_headers: true });
  await site.write('sys/quotas/rate-limit/q', { path: 'kv/', rate: 10, interval: '1m' });
  const left = async (answer: Promise<Answer>) => (await answer).headers['x-ratelimit-remaining'];
  const token = (await one.send('update', 'auth/token/create', { num_uses: 9 })).text('auth.client_token');
  assert.equal(await left(one.send('read', 'kv/data/x')), '9');
  assert.equal(await left(two.try('read', 'kv/data/none', {}, token)), '8');
  assert.deepEqual(statuses(await times(20, () => site.read('kv/data/x'))), { 200: 8, 429: 12 });
  await site.send('delete', 'sys/quotas/rate-limit/q');
  assert.equal(await two.get('x'), 1);
});

test('failed logins on different workers add up to a lockout, and a success forgets them', async () => {
  const { site, one, two } = await servedSite();
  await site.write('sys/auth/approle', { type: 'approle' });
  await site.write('auth/approle/role/r');
  const right = {
    role_id: (await site.read('auth/approle/role/r/role-id')).text('data.role_id'),
    secret_id: (await site.write('auth/approle/role/r/secret-id')).text('data.secret_id'),
  };
  const login = async (body: Record<string, string>) =>
    (await site.send('update', 'auth/approle/login', body)).status;
  const fail = async (count: number) => {
    for (let n = 0; n < count; n++) assert.equal(await login({ ...right, secret_id: 'wrong' }), 400);
  };
  assert.equal((await one.send('update', 'auth/approle/login', right)).status, 200);
  for (let round = 0; round < 2; round++) {
    await fail(4);
    assert.equal(await login(right), 200);
  }
  assert.equal((await two.send('update', 'auth/approle/login', right)).status, 200);
  await fail(5);
  assert.deepEqual([await login(right), await login(right)], [403, 403]);
});

test('no response is sent before its audit lines, and nothing is stored without the request line', async () => {
  const { site, one, two, audit, enableAudit } = await servedSite();
  await one.put('x', 1);
  await enableAudit();
  await one.get('x');
  assert.deepEqual(audit.lines, ['log request kv/data/x', 'log response kv/data/x']);
  audit.isFull = true;
  assert.equal((await one.put('x', 2)).status, 500);
  assert.equal((await two.send('read', 'kv/data/x')).status, 500);
  assert.deepEqual(site.vault.core.audit.devices(), [{ path: 'log/', isFailing: true }]);
  audit.isFull = false;
  assert.equal(await two.get('x'), 1);
});

test('the lines of a cohort reach a device that takes blocks in few writes, none lost', async () => {
  const { sites, site, one } = await servedSite();
  const blocks: string[] = [];

  const write = async (block: string) => void blocks.push(block);
  sites.openAuditDevice = async () => ({ ...testDevice(write), takesBlocks: true });
  await site.write('sys/audit/log', { type: 'file', options: { file_path: 'log' } });
  await one.put('x', 1);
  await one.get('x');
  blocks.length = 0;
  await times(8, () => one.try('read', 'kv/data/x'));
  const types = blocks.flatMap((block) => block.split('\n').map((line) => JSON.parse(line).type));
  assert.deepEqual(types, [...Array(8).fill('request'), ...Array(8).fill('response')]);
  assert.ok(blocks.length <= 2, `${blocks.length} writes`);
});

test('a line whose device is replaced on its way goes to the new one', async () => {
  const { site, one, audit, enableAudit } = await servedSite();
  await one.put('x', 1);
  await enableAudit('old');
  await one.get('x');
  audit.lines.length = 0;
  const deliver = one.worker.toWriter.hold();
  const read = one.get('x');
  await untilIdle();
  await enableAudit('new');
  await site.send('delete', 'sys/audit/old');
  deliver();
  assert.equal(await read, 1);
  assert.deepEqual(audit.lines, ['new request kv/data/x', 'new response kv/data/x']);
});

test('the encryptions of workers are counted as those of one thread', async () => {
  const { site, one, two } = await servedSite();
  const count = async () => Number((await site.read('sys/key-status')).at('data.encryptions'));
  const costOf = async (work: () => Promise<unknown>) => {
    const before = await count();
    await work();
    return (await count()) - before;
  };
  const batch = { type: 'batch', policies: ['default'] };
  const onWorkers = await costOf(async () => {
    await one.put('x', 1);
    await two.send('update', 'auth/token/create', batch);
  });
  site.workers = undefined;
  const onWriter = await costOf(async () => {
    await site.write('kv/data/y', { data: { value: 1 } });
    await site.write('auth/token/create', batch);
  });
  assert.deepEqual([onWorkers, onWriter > 1], [onWriter, true]);
});

test('transit operations run on workers, and key generation runs on the writer', async () => {
  const { site, one, two } = await servedSite();
  await site.write('sys/mounts/transit', { type: 'transit' });
  const plaintext = { plaintext: 'c2VjcmV0' };
  const served = one.worker.served;
  const first = await one.try('update', 'transit/encrypt/k', plaintext);
  assert.equal(one.worker.served, served);
  const decrypted = await two.send('update', 'transit/decrypt/k', {
    ciphertext: first.at('data.ciphertext'),
  });
  assert.deepEqual(decrypted.at('data'), plaintext);
  await site.write('transit/keys/k/rotate');
  assert.match(
    (await two.send('update', 'transit/encrypt/k', plaintext)).text('data.ciphertext'),
    /^vault:v2:/,
  );
});

test('a wrapped response of a worker is unwrapped once', async () => {
  const { site, one } = await servedSite();
  await one.put('x', 1);
  const token = (await one.send('read', 'kv/data/x', {}, site.keys.root, 60_000)).text('wrap_info.token');
  const unwrap = () => site.send('update', 'sys/wrapping/unwrap', {}, token);
  assert.equal((await unwrap()).at('data.data.value'), 1);
  assert.equal((await unwrap()).status, 400);
});

test('the requests of workers are listed and counted as in flight', async () => {
  const { sites, site, one } = await servedSite();
  await one.get('x');
  const written = Promise.withResolvers<void>();
  sites.openAuditDevice = async () =>
    testDevice((line) => (line.includes('"path":"kv/data/x"') ? written.promise : Promise.resolve()));
  await site.write('sys/audit/slow', { type: 'file', options: { file_path: 'slow' } });
  const read = one.get('x');
  await untilIdle();
  assert.deepEqual(Object.keys((await site.read('sys/in-flight-req')).json).sort(), [
    'request kv/data/x',
    'request sys/in-flight-req',
  ]);
  assert.equal(sites.env.metrics.value('vault.core.in_flight_requests'), 2);
  written.resolve();
  await read;
});

test('a worker signs by itself, and never with a transit key that was replaced, trimmed or deleted', async () => {
  const { site, one } = await servedSite();
  await site.write('sys/mounts/transit', { type: 'transit' });
  const input = 'aGk=';
  const sign = () => one.send('update', 'transit/sign/k', { input, key_version: 1 });
  const isValid = async (signature: string) =>
    (await one.send('update', 'transit/verify/k', { input, signature })).at('data.valid');
  await site.write('transit/keys/k', { type: 'ed25519' });
  await site.write('transit/keys/k/config', { deletion_allowed: true });
  const first = (await sign()).text('data.signature');
  assert.deepEqual([(await sign()).text('data.signature'), await isValid(first)], [first, true]);
  await site.send('delete', 'transit/keys/k');
  assert.equal((await sign()).status, 400);
  await site.write('transit/keys/k', { type: 'ed25519' });
  const second = (await sign()).text('data.signature');
  assert.deepEqual([await isValid(first), await isValid(second)], [false, true]);
  await site.write('transit/keys/k/rotate');
  await site.write('transit/keys/k/config', { min_decryption_version: 2, min_encryption_version: 2 });
  await site.write('transit/keys/k/trim', { min_available_version: 2 });
  assert.deepEqual([(await sign()).status, await isValid(second)], [500, undefined]);
});

test('a worker signs SSH certificates with the current CA', async () => {
  const { site, one } = await servedSite();
  await site.write('sys/mounts/ssh', { type: 'ssh' });
  await site.write('ssh/roles/r', { key_type: 'ca', allow_user_certificates: true, allowed_users: '*' });
  const blobOf = (line: string) => Buffer.from(line.split(/\s/)[1] ?? '', 'base64');
  for (let round = 0; round < 2; round++) {
    const ca = (await site.write('ssh/config/ca', { key_type: 'ed25519' })).text('data.public_key');
    const sign = () => one.send('update', 'ssh/sign/r', { public_key: ca, valid_principals: 'a' });
    await sign();
    const certificate = blobOf((await sign()).text('data.signed_key'));
    const x = blobOf(ca).subarray(-32).toString('base64url');
    const key = { key: { kty: 'OKP', crv: 'Ed25519', x }, format: 'jwk' } as const;
    // The last field has three lengths, "ssh-ed25519" and 64 bytes.
    assert.ok(verify(null, certificate.subarray(0, -87), key, certificate.subarray(-64)));
    await site.send('delete', 'ssh/config/ca');
    assert.equal((await sign()).status, 400);
  }
});
