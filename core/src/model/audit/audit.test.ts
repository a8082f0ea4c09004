import assert from 'node:assert/strict';
import { test } from 'node:test';
import { utf8 } from '../../base/bytes.ts';
import { parseJsonExact } from '../../base/json.ts';
import { AUDIT_DEVICES_MAX, AUDITED_HEADERS_MAX } from '../../base/limits.ts';
import { testEnv } from '../../base/testing/env.ts';
import { isRefusal } from '../../base/testing/refusal.ts';
import { mapStore } from '../../storage/engine/testing/map-store.ts';
import type { Caller } from '../logical/context.ts';
import type { Json, Request } from '../logical/request.ts';
import { testRequest } from '../logical/testing/request.ts';
import type { MountEntry } from '../mounts/mount.ts';
import { DEFAULT_CONFIG } from '../mounts/table.ts';
import { numberedMount } from '../mounts/testing/mounts.ts';
import type { AuditRecord } from './broker.ts';
import type { AuditDevice } from './device.ts';
import { createAuditBroker } from './devices.ts';
import { DEFAULT_AUDITED_HEADERS, getAuditedHeaders, setAuditedHeader } from './headers.ts';
import { auditHmac } from './hmac.ts';
import { addAuditEntry, auditEntryAt, listAuditEntries, removeAuditEntry } from './table.ts';
import { testDevice, testEntry } from './testing/device.ts';

const MOUNT = numberedMount(1, {
  path: 'secret/',
  accessor: 'kv_1',
  runningVersion: 'v1',
  config: { ...DEFAULT_CONFIG, auditNonHmacRequestKeys: ['shown'], auditNonHmacResponseKeys: ['keys'] },
});

const CALLER = {
  token: {
    type: 'service',
    id: 'id',
    accessor: 'accessor-1',
    policies: ['default'],
    displayName: 'token',
    metadata: { who: 'ann' },
    creationTime: 1_704_067_200_000,
    expireTime: 1_704_067_260_000,
    numUses: 3,
    entityId: 'e-1',
  },
  tokenText: 'hvs.token',
  policies: ['default', 'of-group'],
  acl: { grantingPolicies: () => [{ name: 'default' }] },
} as unknown as Caller;

function request(fields: Partial<Request> = {}): Request {
  return testRequest({
    id: 'r-1',
    operation: 'update',
    path: 'secret/a',
    body: { password: 'hunter2', shown: 'plain', list: ['x', 1, true, null], when: '2024-01-01T00:00:00Z' },
    token: 'hvs.token',
    remoteAddress: '10.0.0.9',
    remotePort: 4711,
    headers: { 'user-agent': 'test', 'x-secret': 'header-value' },
    ...fields,
  });
}

const RECORD: AuditRecord = { request: request(), caller: CALLER, mount: MOUNT };

const AUTHORIZED: AuditRecord = { ...RECORD, allowed: true, asked: { path: 'secret/a' } };

type Device = AuditDevice & { readonly lines: string[]; broken: boolean; closed: boolean; reopened: number };

function world() {
  const store = mapStore();
  const env = testEnv();
  const devices = new Map<string, Device>();
  const unopenable = new Set<string>();
  const device = (place?: string): Device => ({
    place,
    lines: [],
    broken: false,
    closed: false,
    reopened: 0,
    async write(line) {
      if (this.broken) throw new Error('disk full');
      this.lines.push(line);
    },
    async reopen() {
      this.reopened += 1;
    },
    async close() {
      this.closed = true;
    },
  });
  const local = device();
  const broker = createAuditBroker({
    env,
    store,
    openDevice: async (_type, options) => {
      const name = options['file_path'] ?? '';
      if (unopenable.has(name)) throw new Error('no such folder');
      const made = device(options['place'] ?? name);
      devices.set(name, made);
      return made;
    },
    openLocalRecord: async () => local,
  });
  const enable = async (name: string, options: Record<string, string> = {}) => {
    if (broker.isStopped) await broker.start();
    const entry = testEntry(env, name, { file_path: name, ...options });
    await store.transact(async (tx) => {
      await addAuditEntry(tx, entry);
      await broker.prepare(entry);
    });
    broker.changed(['shared/core/audit']);
    return entry;
  };
  const lines = (name: string) => (devices.get(name)?.lines ?? []).map((line) => JSON.parse(line));
  const last = (name: string) => lines(name).at(-1) ?? {};
  return { store, env, broker, devices, unopenable, enable, lines, last, local };
}

/** A broker with the device `file`. `hmac` hashes as that device does. */
async function withFile(options: Record<string, string> = {}) {
  const made = world();
  const { salt } = await made.enable('file', options);
  return {
    ...made,
    device: made.devices.get('file') ?? assert.fail(),
    hmac: auditHmac(made.env.crypto, salt),
  };
}

/** A broker without devices. */
function withLocalRecord(openLocalRecord: () => Promise<AuditDevice>) {
  const openDevice = async () => assert.fail('no device is opened');
  return createAuditBroker({ env: testEnv(), store: mapStore(), openDevice, openLocalRecord });
}

test('a second device on the same file is refused, whatever name it has for it', async () => {
  const { enable, lines } = world();
  await enable('one', { place: '/var/log/audit.log' });
  await assert.rejects(enable('two', { place: '/var/log/audit.log' }), {
    status: 400,
    message: 'the audit device one/ writes to /var/log/audit.log already',
  });
  assert.equal(lines('two').length, 0);
  await enable('three', { place: '/var/log/other.log' });
});

/** The error that a client gets when no device accepted its request line. */
const REFUSED = { status: 500, message: 'internal error: no audit device logged the request' };

test("the server log reports a device's failure once, and its recovery once", async () => {
  const { broker, env, device } = await withFile();
  device.broken = true;
  for (let i = 0; i < 3; i++) await assert.rejects(broker.request(RECORD));
  device.broken = false;
  for (let i = 0; i < 3; i++) await broker.request(RECORD);
  const told = env.log.lines.filter(({ level }) => level !== 'debug').map(({ message }) => message);
  assert.deepEqual(told, [
    'audit device failed; requests are refused until one works',
    'audit device recovered',
  ]);
});

test('the line of a large batch is hashed like any other', async () => {
  const { broker, last, hmac } = await withFile();
  const texts = [...Array.from({ length: 3000 }, (_, i) => `text ${i}`), 'x'.repeat(2_000_000)];
  await broker.request({
    ...AUTHORIZED,
    request: request({ body: { batch: texts.map((text) => ({ text })) } }),
  });
  const { batch } = last('file').request.data;
  assert.deepEqual(
    batch,
    texts.map((text) => ({ text: hmac(text) })),
  );
});

test('a request line has the documented fields, with every string hashed under the salt of the device', async () => {
  const { broker, last, hmac } = await withFile();
  await broker.request(RECORD);
  assert.deepEqual(last('file'), {
    time: '2024-01-01T00:00:00Z',
    type: 'request',
    auth: {
      client_token: hmac('hvs.token'),
      accessor: hmac('accessor-1'),
      display_name: 'token',
      policies: ['default', 'of-group'],
      token_policies: ['default'],
      identity_policies: ['of-group'],
      metadata: { who: 'ann' },
      remaining_uses: 3,
      entity_id: 'e-1',
      token_type: 'service',
      token_ttl: 60,
      token_issue_time: '2024-01-01T00:00:00Z',
    },
    request: {
      id: 'r-1',
      operation: 'update',
      mount_point: 'secret/',
      mount_type: 'kv',
      mount_accessor: 'kv_1',
      mount_running_version: 'v1',
      mount_class: 'secret',
      client_token: hmac('hvs.token'),
      client_token_accessor: hmac('accessor-1'),
      namespace: { id: 'root' },
      path: 'secret/a',
      request_uri: '/v1/secret/a',
      data: {
        password: hmac('hunter2'),
        shown: 'plain',
        list: [hmac('x'), hmac('1'), true, null],
        when: hmac('2024-01-01T00:00:00Z'),
      },
      remote_address: '10.0.0.9',
      remote_port: 4711,
      headers: { 'user-agent': ['test'] },
    },
  });
});

test('the HMAC is HMAC-SHA-256 under the salt, in hex with its name', () => {
  const hash = auditHmac(testEnv().crypto, 'key')('The quick brown fox jumps over the lazy dog');
  assert.equal(hash, 'hmac-sha256:f7bc83f430538424b13298e6aa6fb143ef4d59a14946175997479dbc2d1a3cd8');
});

test("in a response, client-supplied numbers are hashed and the server's are not", async () => {
  const { broker, last, hmac } = await withFile();
  const shown = async (mount: MountEntry, data: Json, fields: Partial<Request> = {}) => {
    const record = { ...RECORD, request: request({ operation: 'read', ...fields }), mount };
    await broker.response({ ...record, response: { data }, envelope: { data } });
    return last('file').response.data;
  };
  const versioned = { ...MOUNT, options: { version: '2' } };
  const time = '2027-05-31T00:00:00Z';
  assert.deepEqual(
    await shown(versioned, { data: { pin: 4711, exp: time }, metadata: { version: 1, created_time: time } }),
    { data: { pin: hmac('4711'), exp: hmac(time) }, metadata: { version: 1, created_time: hmac(time) } },
  );
  const system = { ...MOUNT, type: 'system' };
  assert.deepEqual(await shown(system, { expire_time: time, ttl: 5, meta: { expire_time: time } }), {
    expire_time: time,
    ttl: 5,
    meta: { expire_time: hmac(time) },
  });
});

test('a refusal is named by its class, and its text is hashed: it may repeat what the client sent', async () => {
  const { broker, last, hmac } = await withFile();
  const refused = async (status: number, text: string) => {
    await broker.response({ ...RECORD, errors: [text], status });
    const line = last('file');
    return [line.error, line.response.data];
  };
  const classed = (name: string) => `1 error occurred:\n\t* ${name}\n\n`;
  const text = 'unable to parse "hunter2"';
  assert.deepEqual(await refused(400, text), [classed('invalid request'), { error: hmac(text) }]);
  assert.deepEqual(await refused(404, text), [classed('unsupported path'), { error: hmac(text) }]);
  const login = 'invalid username or password';
  assert.deepEqual(await refused(400, login), ['invalid credentials', { error: hmac(login) }]);
  assert.deepEqual(await refused(403, 'permission denied'), [
    'permission denied',
    { error: hmac('permission denied') },
  ]);
});

test('a response line has what the client gets, with tokens and data hashed', async () => {
  const { broker, last, hmac } = await withFile();
  await broker.response({
    ...RECORD,
    response: { data: {} },
    envelope: {
      request_id: 'r-1',
      lease_id: 'secret/a/1',
      data: { value: 'hidden', n: 7 },
      warnings: ['careful'],
      auth: {
        client_token: 'hvs.new',
        accessor: 'acc-new',
        policies: ['p'],
        token_policies: ['p'],
        lease_duration: 60,
        token_type: 'service',
        metadata: null,
        entity_id: '',
        num_uses: 0,
      },
      wrap_info: { token: 'hvs.wrap', accessor: 'acc-w', ttl: 5, creation_time: 't', creation_path: 'p' },
    },
  });
  const line = last('file');
  assert.equal(line.type, 'response');
  assert.deepEqual(line.response, {
    mount_point: 'secret/',
    mount_type: 'kv',
    mount_accessor: 'kv_1',
    mount_running_plugin_version: 'v1',
    mount_class: 'secret',
    auth: {
      client_token: hmac('hvs.new'),
      accessor: hmac('acc-new'),
      policies: ['p'],
      token_policies: ['p'],
      token_type: 'service',
      token_ttl: 60,
    },
    secret: { lease_id: 'secret/a/1' },
    data: { value: hmac('hidden'), n: hmac('7') },
    warnings: ['careful'],
    wrap_info: {
      token: hmac('hvs.wrap'),
      accessor: hmac('acc-w'),
      ttl: 5,
      creation_time: 't',
      creation_path: 'p',
    },
  });
});

test('no secret is in a line, wherever it was: body, query, header, token, response, raw bytes', async () => {
  const { broker, devices } = await withFile();
  const canary = (n: number) => `canary-${n}`;
  await broker.response({
    caller: { ...CALLER, tokenText: canary(1) },
    mount: MOUNT,
    request: request({
      operation: 'read',
      token: canary(2),
      body: { a: canary(3), deep: { list: [{ b: canary(4) }] }, ['__proto__x']: canary(5) },
      query: { q: [canary(6)], r: [canary(7), canary(8)] },
      headers: { 'x-other': canary(9) },
    }),
    response: { raw: { contentType: 'text/plain', bytes: utf8(canary(10)) } },
  });
  await broker.response({ ...RECORD, response: {}, envelope: { data: { keys_base64: [canary(11)] } } });
  await broker.response({ ...RECORD, response: { bare: [canary(12)] } });
  assert.doesNotMatch((devices.get('file')?.lines ?? []).join('\n'), /canary/);
});

test('log_raw shows values, hmac_accessor=false shows accessors', async () => {
  const { broker, enable, last } = world();
  await enable('raw', { log_raw: 'true' });
  await enable('open', { hmac_accessor: 'false' });
  await broker.request(RECORD);
  const raw = last('raw');
  assert.deepEqual(raw.request.data, RECORD.request.body);
  assert.equal(raw.request.client_token, 'hvs.token');
  const open = last('open');
  assert.equal(open.auth.accessor, 'accessor-1');
  assert.match(open.auth.client_token, /^hmac-sha256:/);
});

test('elide_list_responses counts names instead of showing them', async () => {
  const { broker, enable, last } = await withFile({ elide_list_responses: 'true' });
  const answer = { data: { keys: ['a', 'b'], key_info: { a: {}, b: {} } } };
  await broker.response({
    ...RECORD,
    request: request({ operation: 'list' }),
    response: {},
    envelope: answer,
  });
  const line = last('file');
  assert.deepEqual(line.response.data, { keys: 2, key_info: 2 });
  await broker.response({ ...RECORD, response: {}, envelope: answer });
  const whole = { keys: ['a', 'b'], key_info: { a: {}, b: {} } };
  assert.deepEqual(last('file').response.data, whole);
  await enable('plain');
  const list = request({ operation: 'list' });
  await broker.response({ ...RECORD, request: list, response: {}, envelope: answer });
  assert.deepEqual(last('plain').response.data, whole);
});

test('large numbers are hashed as the client wrote them', async () => {
  const { broker, last, hmac } = await withFile();
  const body = parseJsonExact('{"n":12345678901234567890}') as Json;
  await broker.request({ ...RECORD, request: request({ body }) });
  assert.deepEqual(last('file').request.data, { n: hmac('12345678901234567890') });
});

test('a new device must accept a test line first, and is in use from the commit on', async () => {
  const { broker, enable, lines, store, env, devices, unopenable } = await withFile();
  assert.deepEqual(
    lines('file').map((line) => line.request.path),
    ['sys/audit/test'],
  );
  await broker.request(RECORD);
  assert.equal(lines('file').length, 2);
  await enable('quiet', { skip_test: 'true' });
  assert.equal(lines('quiet').length, 0);

  const entry = testEntry(env, 'x', { file_path: 'x' });
  await broker.prepare(entry);
  await broker.request(RECORD);
  assert.equal(lines('x').length, 1, 'a device whose row was not committed gets no lines');

  unopenable.add('bad');
  const failing = enable('bad');
  await assert.rejects(failing, isRefusal(400, /failed test message: no such folder/));
  assert.equal(await store.read((tx) => auditEntryAt(tx, 'bad')), undefined);
  await broker.stop();
  assert.deepEqual(
    [...devices.values()].map((device) => device.closed),
    [true, true, true],
  );
});

test('fail closed: a line fails only if no device accepted it', async () => {
  const { broker, enable, devices, lines, env } = world();
  await broker.start();
  await broker.request(RECORD);
  await enable('a');
  await enable('b');
  const [a, b] = [devices.get('a'), devices.get('b')];
  assert.ok(a && b);
  a.broken = true;
  await broker.request(RECORD);
  assert.equal(lines('b').length, 2);
  assert.ok(env.log.lines.some((line) => line.level === 'error' && line.fields['path'] === 'a/'));
  b.broken = true;
  await assert.rejects(broker.request(RECORD), REFUSED);
  await assert.rejects(broker.response(RECORD), REFUSED);
  assert.equal(env.metrics.value('vault.audit.log_request_failure'), 1);
  a.broken = false;
  await broker.request(RECORD);
});

test('devices can be managed while none works, and the local record logs those commands', async () => {
  const { broker, enable, devices, local, env } = world();
  await enable('only');
  const device = devices.get('only');
  assert.ok(device);
  device.broken = true;
  for (const path of ['sys/audit', 'sys/audit/only']) {
    const record = { ...RECORD, request: request({ path, operation: 'delete' }) };
    await broker.request(record);
    await broker.response(record);
  }
  assert.deepEqual(
    local.lines.map((line) => JSON.parse(line).request.path),
    ['sys/audit', 'sys/audit/only'],
  );
  for (const path of ['sys/audit-hash/only', 'sys/auditor', 'secret/sys/audit']) {
    await assert.rejects(broker.request({ ...RECORD, request: request({ path }) }), REFUSED, path);
  }
  device.broken = false;
  await broker.request({ ...RECORD, request: request({ path: 'sys/audit/only' }) });
  assert.equal(local.lines.length, 2, 'a device that works has it instead');
  assert.ok(env.log.lines.length > 0);
});

test('start opens the devices of the table; one that cannot be opened fails its lines until it can', async () => {
  const { broker, devices, lines, unopenable, env } = await withFile();
  await broker.stop();
  await assert.rejects(broker.request(RECORD), { status: 503 });
  unopenable.add('file');
  await broker.start();
  await assert.rejects(broker.request(RECORD), REFUSED);
  unopenable.delete('file');
  await assert.rejects(broker.request(RECORD), REFUSED);
  await env.clock.advance(1000);
  await Promise.all([broker.request(RECORD), broker.request(RECORD)]);
  assert.equal(lines('file').length, 2);
  await broker.reload();
  assert.equal(devices.get('file')?.reopened, 1);
});

test('a reload retries an unopened device at once, without waiting for its backoff', async () => {
  const { broker, lines, unopenable } = await withFile();
  unopenable.add('file');
  await broker.start();
  unopenable.delete('file');
  await assert.rejects(broker.request(RECORD), REFUSED);
  await broker.reload();
  await broker.request(RECORD);
  assert.equal(lines('file').length, 1);
});

test('a removed device is closed and gets no more lines', async () => {
  const { store, broker, enable, devices, lines } = world();
  const entry = await enable('file');
  await store.transact((tx) => removeAuditEntry(tx, entry));
  broker.changed(['shared/core/audit']);
  await broker.request(RECORD);
  assert.equal(lines('file').length, 1);
  assert.equal(devices.get('file')?.closed, true);
  assert.deepEqual(store.dump(), []);
});

test('audited headers: defaults, additions hashed or not, case ignored', async () => {
  const { store, broker, last, hmac } = await withFile();
  assert.deepEqual(await store.read((tx) => getAuditedHeaders(tx)), DEFAULT_AUDITED_HEADERS);
  await store.transact((tx) => setAuditedHeader(tx, 'X-Secret', { hmac: true }));
  broker.changed(['shared/core/audited-headers']);
  await broker.request(RECORD);
  const shown = () => last('file').request.headers;
  assert.deepEqual(shown(), {
    'user-agent': ['test'],
    'x-secret': [hmac('header-value')],
  });
  await store.transact((tx) => setAuditedHeader(tx, 'USER-AGENT', undefined));
  await broker.start();
  await broker.request(RECORD);
  assert.deepEqual(Object.keys(shown() ?? {}), ['x-secret']);
  for (const name of ['', 'a b', 'a:b', 'é']) {
    await assert.rejects(
      store.transact((tx) => setAuditedHeader(tx, name, { hmac: false })),
      /header name/,
      name,
    );
  }
});

test('tokens and accessors of a wrapped login are hashed, each as its device says', async () => {
  const { broker, enable, last, hmac } = await withFile();
  await enable('open', { hmac_accessor: 'false' });
  const info = { token: 'hvs.w', accessor: 'acc-w', wrapped_accessor: 'acc-in', ttl: 5 };
  await broker.response({
    ...RECORD,
    request: request({ wrapTtlMs: 61_500 }),
    response: {},
    envelope: { wrap_info: info, auth: { accessor: 'acc-new' } },
  });

  const hashed = last('file');
  assert.equal(hashed.request.wrap_ttl, 61);
  assert.deepEqual(hashed.response.wrap_info, {
    ttl: 5,
    token: hmac('hvs.w'),
    accessor: hmac('acc-w'),
    wrapped_accessor: hmac('acc-in'),
  });
  assert.deepEqual(hashed.response.auth, { accessor: hmac('acc-new') });
  const shown = last('open').response;
  assert.equal(shown.wrap_info.accessor, 'acc-w');
  assert.equal(shown.wrap_info.wrapped_accessor, 'acc-in');
  assert.equal(shown.auth.accessor, 'acc-new');
  assert.match(String(shown.wrap_info.token), /^hmac-sha256:/);
  // A field that should be a string but is not is omitted entirely.
  const odd = { token: { t: 'hvs.x' }, accessor: ['a'], wrapped_accessor: 1 };
  await broker.response({ ...RECORD, response: {}, envelope: { wrap_info: odd, auth: { accessor: {} } } });
  assert.equal(last('file').response.wrap_info, undefined);
});

test('non-HMAC keys apply separately to requests and responses, and not to nested fields', async () => {
  const { broker, last } = await withFile();
  const body = { shown: { deep: 'one' }, keys: 'two' };
  await broker.response({
    ...RECORD,
    request: request({ body }),
    response: {},
    envelope: { data: { keys: ['three'], shown: 'four', deeper: { keys: 'five' } } },
  });

  const line = last('file');
  assert.match(JSON.stringify(line.request.data), /^{"shown":{"deep":"hmac-\S+"},"keys":"hmac-\S+"}$/);
  assert.deepEqual(line.response.data.keys, ['three']);
  assert.match(String(line.response.data.shown), /^hmac-/);
  assert.deepEqual(line.response.data.deeper, { keys: 'five' });
});

test('request data is the query and the body; response data is whatever is sent', async () => {
  const { broker, last, hmac } = await withFile({ skip_test: 'false' });
  assert.equal(last('file').request.path, 'sys/audit/test', 'a test that is not skipped');
  const asked = request({ query: { version: ['2'], a: ['x', 'y'], b: ['q'] }, body: { b: 'body', n: 1 } });

  const answered = async (bare: Json | readonly unknown[]) => {
    await broker.response({ ...RECORD, request: asked, response: { bare } });
    return last('file');
  };
  const line = await answered({ sealed: false, name: 'west', keys: 'clear' });
  assert.deepEqual(line.request.data, {
    version: hmac('2'),
    a: [hmac('x'), hmac('y')],
    b: hmac('body'),
    n: hmac('1'),
  });
  assert.deepEqual(line.response.data, { sealed: false, name: hmac('west'), keys: 'clear' });
  assert.deepEqual((await answered(['one', 2])).response.data, { items: [hmac('one'), hmac('2')] });
});

test('binary data is logged as a byte count', async () => {
  const { broker, enable, last } = world();
  await enable('raw', { log_raw: 'true' });
  const raw = { contentType: 'application/gzip', bytes: new Uint8Array([0xff, 0xfe, 0]) };
  await broker.response({ ...RECORD, response: { raw } });
  assert.deepEqual(last('raw').response.data, {
    http_content_type: 'application/gzip',
    http_raw_body: '3 bytes',
    http_status_code: 200,
  });
});

test('the numbers of devices and headers are bounded', async () => {
  const { enable, store } = world();
  for (let i = 0; i < AUDIT_DEVICES_MAX; i++) await enable(`d${i}`, { skip_test: 'true' });
  await assert.rejects(enable('more'), /the limit of 16 audit devices is reached/);
  const add = (n: number) => store.transact((tx) => setAuditedHeader(tx, `x-${n}`, { hmac: true }));
  const defaults = Object.keys(DEFAULT_AUDITED_HEADERS).length;
  for (let i = defaults; i < AUDITED_HEADERS_MAX; i++) await add(i);
  await assert.rejects(add(AUDITED_HEADERS_MAX), /the limit of 64 headers is reached/);
  await add(defaults);
});

test('a row is removed alone, and all are listed by their paths', async () => {
  const { enable, store } = world();
  const [, b] = [await enable('c'), await enable('b'), await enable('a')];
  const paths = async () => (await store.read((tx) => listAuditEntries(tx))).map((entry) => entry.path);
  assert.deepEqual(await paths(), ['a/', 'b/', 'c/']);
  assert.ok(b);
  await store.transact((tx) => removeAuditEntry(tx, b));
  assert.deepEqual(await paths(), ['a/', 'c/']);
});

test('a device that opens when it is no longer wanted is closed, and one prepared twice is open once', async () => {
  const { env, store } = world();
  const made: { closed: boolean }[] = [];
  const opening: (() => void)[] = [];
  const broker = createAuditBroker({
    env,
    store,
    openDevice: async () => {
      await new Promise<void>((resolve) => opening.push(resolve));
      const device = { closed: false };
      made.push(device);
      return { ...testDevice(), close: async () => void Object.assign(device, { closed: true }) };
    },
    openLocalRecord: undefined,
  });
  const entry = testEntry(env, 'a');
  const late = broker.prepare(entry);
  await Promise.resolve();
  await broker.stop();
  opening.shift()?.();
  await assert.rejects(late, /audit device was closed/);
  assert.deepEqual(made, [{ closed: true }]);

  const begun = async () => {
    while (opening.length === 0) await Promise.resolve();
    opening.shift()?.();
  };
  await Promise.all([broker.prepare(entry), begun()]);
  await Promise.all([broker.prepare(entry), begun()]);
  assert.deepEqual(made.slice(1), [{ closed: true }, { closed: false }]);
});

test('a local record whose reopen failed is opened again for the next line', async () => {
  let opened = 0;
  const broker = withLocalRecord(async () => {
    opened += 1;
    return { ...testDevice(), reopen: async () => Promise.reject(new Error('no such folder')) };
  });
  await broker.localRecord(RECORD);
  await broker.reload();
  await broker.localRecord(RECORD);
  await broker.localRecord(RECORD);
  assert.equal(opened, 2);
});

test('a local record that failed to write a line is reopened for the next one', async () => {
  const lines: string[] = [];
  let opened = 0;
  const broker = withLocalRecord(async () => {
    opened += 1;
    const broken = opened === 1;
    return testDevice(async (line) => {
      if (broken) throw new Error('no space left on the device');
      lines.push(line);
    });
  });
  await broker.localRecord(RECORD);
  await broker.localRecord(RECORD);
  assert.deepEqual([opened, lines.length], [2, 1]);
});

test('devices do not nest, and need a path', async () => {
  const { enable, store } = world();
  await enable('a/b');
  for (const path of ['a', 'a/b', '/a/b/', 'a/b/c'])
    await assert.rejects(enable(path), /path already in use/, path);
  await assert.rejects(enable('/'), /backend path must be specified/);
  await enable('a/bc');
  assert.deepEqual(
    (await store.read((tx) => listAuditEntries(tx))).map((entry) => entry.path),
    ['a/b/', 'a/bc/'],
  );
});

test('invalid options are refused; a prefix is not allowed', async () => {
  const { enable } = world();
  await assert.rejects(enable('a', { format: 'jsonx' }), /unknown format type "jsonx"/);
  await assert.rejects(enable('a', { log_raw: 'maybe' }), /"log_raw" must be true or false/);
  await assert.rejects(enable('a', { prefix: '#!/bin/sh' }), /prefixing is not allowed/);
});

test('the local record keeps a hashed line of DR operations; when it fails the server log does', async () => {
  const { broker, local, env } = world();
  const operation: AuditRecord = {
    ...RECORD,
    caller: undefined,
    request: request({
      path: 'sys/replication/dr/secondary/promote',
      body: { dr_operation_token: 'hvs.op' },
    }),
  };
  await broker.localRecord(operation);
  assert.equal(local.lines.length, 1);
  assert.match(local.lines[0] ?? '', /"path":"sys\/replication\/dr\/secondary\/promote"/);
  assert.doesNotMatch(local.lines[0] ?? '', /hvs\.op/);
  await broker.reload();
  assert.equal(local.reopened, 1);
  local.broken = true;
  await broker.localRecord(operation);
  const logged = env.log.lines.at(-1);
  assert.equal(logged?.level, 'error');
  assert.equal(logged?.fields['path'], 'sys/replication/dr/secondary/promote');
  assert.doesNotMatch(JSON.stringify(logged), /hvs\.op/);
});

test('R25: a DR operation fails when neither the local record nor the log takes its line', async () => {
  const taken: string[] = [];
  const state = { full: false };
  const mustLog = async (level: string, message: string) => {
    if (state.full) throw new Error('disk full');
    taken.push(`${level} ${message}`);
  };
  const { env, store } = world();
  const openDevice = async () => assert.fail('no device is opened');
  const operation: AuditRecord = { ...RECORD, request: request({ path: 'sys/seal' }) };
  for (const openLocalRecord of [undefined, async () => Promise.reject(new Error('read-only'))]) {
    const broker = createAuditBroker({ env, store, openDevice, openLocalRecord, mustLog });
    state.full = false;
    await broker.localRecord(operation);
    state.full = true;
    await assert.rejects(
      broker.localRecord(operation),
      /could not be written to the local record or the server log/,
    );
  }
  assert.deepEqual(taken, ['info DR operation', 'error could not write to the local record: DR operation']);
});

test('an entry and the hashes in it are bounded, wherever its request is large', async () => {
  const { broker, enable, devices, env } = world();
  await enable('hashed');
  await enable('raw', { log_raw: 'true' });
  const long = '\u0001'.repeat(1_000_000);
  const names = Array.from({ length: 20_000 }, (_, i) => `name-${i}`);
  const wide = Object.fromEntries(names.map((name) => [name, name]));
  const token = { ...CALLER.token, displayName: long, metadata: wide, policies: names };
  const acl = { ...CALLER.acl, grantingPolicies: () => names.map((name) => ({ name })) };
  const caller = { ...CALLER, token, policies: names, acl };
  for (const data of [
    { batch: Array(10).fill(Array(24_000).fill(1)) },
    wide,
    { [long]: 1, shown: long, keys: long },
  ]) {
    const large = {
      request: request({ body: data, headers: { 'user-agent': long } }),
      envelope: { data, warnings: names },
      response: { headers: wide },
    };
    for (const [record, lengthMax] of [
      [{ ...AUTHORIZED, ...large, caller }, 1400 * 1024],
      [{ ...RECORD, ...large, caller: undefined }, 110 * 1024],
      [{ ...RECORD, ...large, caller: undefined, errors: [long], status: 500 }, 110 * 1024],
    ] as const) {
      await broker.response(record);
      for (const { lines } of [...devices.values()]) {
        const line = lines.at(-1) ?? '';
        assert.ok(line.length < lengthMax, `${line.length}`);
        assert.equal(JSON.parse(line).request.path, 'secret/a');
        assert.ok(line.includes('[truncated]'));
      }
    }
  }
  assert.equal(env.metrics.value('holdfast.audit.entries_truncated'), 9);
});

test('a large field does not hide the fields after it', async () => {
  const { broker, last, hmac } = await withFile();
  const body = { padding: Array(25_000).fill('x'), policies: ['admin'] };
  await broker.request({ ...AUTHORIZED, request: request({ body }) });
  const { padding, policies } = last('file').request.data;
  assert.deepEqual([padding[0], padding.at(-1), policies], [hmac('x'), '[truncated]', [hmac('admin')]]);
});

test('refusals over their budget are counted in a summary, and hide none from other sources', async () => {
  const { env, broker, lines, last } = await withFile({ skip_test: 'true' });
  const refused = { errors: ['permission denied'], status: 403 };
  const from = (remoteAddress: string): AuditRecord => ({
    ...refused,
    request: request({ remoteAddress, path: 'x'.repeat(4000) }),
    caller: undefined,
    mount: undefined,
  });
  for (let i = 0; i < 2000; i++) await broker.refusal(from('203.0.113.7'), false);
  const written = lines('file').length / 2;
  assert.ok(written > 400 && written < 600, `${written}`);
  const others = [from('192.0.2.1'), { ...RECORD, ...refused }, { ...AUTHORIZED, ...refused, status: 404 }];
  for (const record of others) await broker.refusal(record, false);
  await broker.refusal(from('203.0.113.7'), true);
  assert.equal(lines('file').length, 2 * written + 7);
  await env.clock.advance(10_000);
  const { path, data } = last('file').request;
  const count = 2000 - written;
  assert.deepEqual([path, data], ['sys/audit/omitted', { count, sources: { '203.0.113.7': count } }]);
  assert.equal(env.metrics.value('holdfast.audit.refusals_omitted'), count);
  assert.equal(broker.omitsRefusal(from('203.0.113.7')), false);
});
