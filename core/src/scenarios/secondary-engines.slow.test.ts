import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { OperationName } from '@holdfast/api';
import type { Json } from '../model/logical/request.ts';
import { mountAt } from '../model/mounts/table.ts';
import { AclServer } from '../testing/backends/database.ts';
import { EC } from '../testing/backends/pki.ts';
import {
  engineKeys,
  issue,
  listed,
  mountDatabase,
  mountPki,
  mountSsh,
  onCrl,
  revoked,
} from '../testing/engines.ts';
import { performanceStatus, Regions } from '../testing/regions.ts';
import { DR, PERFORMANCE, type Site } from '../testing/sites.ts';

const PLAINTEXT = { plaintext: 'aGVsbG8=' };
const TOTP_KEY = { key: 'JBSWY3DPEHPK3PXPJBSWY3DPEHPK3PXP' };
const HOUR_MS = 3_600_000;

/** A primary `a` with every engine, its secondary `b`, and the database that both reach. */
async function everyEngine() {
  const regions = new Regions();
  const database = new AclServer();
  regions.outside = { ...regions.accounts, databases: database };
  const [a, b] = [await regions.add('a'), await regions.add('b')];
  await regions.settle(a.write(`${PERFORMANCE}/primary/enable`));
  for (const mount of [mountPki, mountSsh, mountDatabase]) await mount(a);
  for (const type of ['kv', 'kv-v2', 'transit', 'totp']) await a.write(`sys/mounts/${type}`, { type });
  await a.write('kv/app', { value: '1' });
  await a.write('kv-v2/data/app', { data: { value: '2' } });
  await a.write('transit/keys/aes', { auto_rotate_period: '1h' });
  await a.write('transit/keys/signing', { type: 'ed25519' });
  await a.write('totp/keys/ann', TOTP_KEY);
  await a.write('database/static-roles/app', { db_name: 'cache', username: 'app', rotation_period: '1h' });
  await regions.join(a, b);
  const cut = async () => {
    regions.network.cut(a.address, b.address);
    await regions.until('the link is down', async () => (await performanceStatus(b))('state') === 'idle');
  };
  /** A request to the secondary that may go to the primary. */
  const must = async (operation: OperationName, path: string, body?: Json) => {
    const answer = await regions.settle(b.send(operation, path, body));
    assert.ok(answer.status < 300, `${path}: ${answer.status} ${answer.text('errors')}`);
    return answer;
  };
  return { regions, a, b, database, clock: regions.env.clock, cut, must };
}

const codeOf = async (site: Site) => ({ code: (await site.read('totp/code/ann')).text('data.code') });

test('a secondary that is cut off does the local work of every engine, and refuses the rest', async () => {
  const { regions, a, b, database, cut, must } = await everyEngine();
  await cut();
  assert.equal((await b.read('kv/app')).at('data.value'), '1');
  assert.equal((await b.read('kv-v2/data/app')).at('data.data.value'), '2');

  const ciphertext = (await b.write('transit/encrypt/aes', PLAINTEXT)).text('data.ciphertext');
  for (const site of [a, b])
    assert.deepEqual((await site.write('transit/decrypt/aes', { ciphertext })).at('data'), PLAINTEXT);
  const input = PLAINTEXT.plaintext;
  const signature = (await b.write('transit/sign/signing', { input })).text('data.signature');
  assert.equal((await b.write('transit/verify/signing', { input, signature })).at('data.valid'), true);
  await b.write('transit/rewrap/aes', { ciphertext });
  for (const path of ['hmac/aes', 'hash']) await b.write(`transit/${path}`, { input });
  for (const path of ['datakey/plaintext/aes', 'random']) await b.write(`transit/${path}`);

  const code = await codeOf(b);
  assert.equal((await b.write('totp/code/ann', code)).at('data.valid'), true);
  assert.match((await b.send('update', 'totp/code/ann', code)).text('errors'), /already used/);

  const otp = (await b.write('ssh/creds/otp', { ip: '10.0.0.1' })).text('data.key');
  assert.equal((await a.send('update', 'ssh/verify', { otp })).status, 400);
  assert.equal((await b.write('ssh/verify', { otp })).at('data.username'), 'ann');
  assert.match(
    (await must('update', 'ssh/issue/ca', { key_type: 'ed25519' })).text('data.signed_key'),
    /cert-v01/,
  );

  const serial = await revoked(b);
  assert.deepEqual([await onCrl(a), await onCrl(b), await listed(b, 'pki/certs')], [[], [serial], [serial]]);
  const csr = (
    await a.write('pki/intermediate/generate/internal', { ...EC, common_name: 'b.example.com' })
  ).text('data.csr');
  for (const path of ['sign/web', 'sign-verbatim', 'root/sign-intermediate'])
    await b.write(`pki/${path}`, { csr });
  await b.write('pki/acme/new-eab');
  assert.deepEqual(await listed(a, 'pki/eab'), []);

  const [ofA, ofB] = [await a.read('database/creds/reader'), await b.read('database/creds/reader')];
  assert.deepEqual([...database.users.keys()].slice(2), [ofA.at('data.username'), ofB.at('data.username')]);
  assert.ok(database.letsIn((await b.read('database/static-creds/app')).at('data') as Json));
  await must('update', 'sys/leases/renew', { lease_id: ofB.text('lease_id') });
  await must('update', 'sys/leases/revoke', { lease_id: ofB.text('lease_id') });
  await regions.until('its user is dropped', () => !database.users.has(ofB.text('data.username')));

  const users = [...database.users];
  for (const path of [
    'kv/app',
    'kv-v2/data/app',
    'transit/encrypt/new',
    'transit/keys/aes/rotate',
    'totp/keys/bob',
    'ssh/roles/x',
    'pki/roles/x',
    'database/rotate-root/cache',
    'database/rotate-role/app',
  ])
    assert.equal(
      (await regions.settle(b.send('update', path, { ...PLAINTEXT, data: {} }))).status,
      503,
      path,
    );
  assert.equal((await regions.settle(b.read('transit/wrapping_key'))).status, 503);
  assert.deepEqual([...database.users], users);
});

test('shared writes of every engine go to the primary, and the secondary uses the result at once', async () => {
  const { regions, a, b, database, must } = await everyEngine();
  await must('update', 'kv/app', { value: 'new' });
  await must('patch', 'kv-v2/data/app', { data: { value: 'new' } });
  assert.deepEqual(
    [(await a.read('kv/app')).at('data.value'), (await b.read('kv-v2/data/app')).at('data.data.value')],
    ['new', 'new'],
  );

  const batch_input = Array.from({ length: 300 }, () => PLAINTEXT);
  const ciphertext = (await must('update', 'transit/encrypt/upserted', { batch_input })).text(
    'data.batch_results.0.ciphertext',
  );
  for (const site of [a, b]) await site.write('transit/decrypt/upserted', { ciphertext });
  const version = async () => (await b.write('transit/encrypt/aes', PLAINTEXT)).at('data.key_version');
  assert.deepEqual([await version(), await version()], [1, 1]);
  await must('update', 'transit/keys/aes/rotate');
  assert.equal(await version(), 2);

  await b.write('totp/code/ann', await codeOf(b));
  await must('update', 'totp/keys/ann', { key: TOTP_KEY.key.replace('J', 'K') });
  assert.equal((await b.write('totp/code/ann', await codeOf(b))).at('data.valid'), true);

  await must('delete', 'totp/keys/ann');
  const { store, mounts } = b.vault.core;
  for (const areKept of [true, false]) {
    mounts.wakeJobs((await store.read((tx) => mountAt(tx, 'mounts', 'totp/'))) ?? assert.fail());
    await regions.env.clock.advance(100);
    assert.equal(
      (await engineKeys(b, 'local')).some((key) => key.startsWith('spent')),
      areKept,
    );
  }

  // The second use of an entry caches what is parsed from it.
  await issue(b);
  await issue(b);
  const root = await must('update', 'pki/root/generate/internal', {
    ...EC,
    common_name: 'Next CA',
    ttl: '8760h',
  });
  await must('update', 'pki/config/issuers', { default: root.text('data.issuer_id') });
  await must('update', 'pki/config/crl', { expiry: '48h' });
  assert.equal(
    (await b.write('pki/issue/web', { common_name: 'a.example.com' })).at('data.issuing_ca'),
    root.at('data.certificate'),
  );

  const before = (await b.read('database/static-creds/app')).at('data') as Json;
  for (const path of ['rotate-role/app', 'rotate-root/cache']) await must('update', `database/${path}`);
  assert.ok(
    !database.letsIn(before) &&
      database.letsIn((await b.read('database/static-creds/app')).at('data') as Json),
  );
  const { failedLogins } = database;
  await must('read', 'database/creds/reader');
  assert.equal(database.failedLogins, failedLogins);
});

test('an idle secondary logs no failure, forwards nothing and rotates nothing, until it is promoted', async (t) => {
  const { regions, a, b, database, clock } = await everyEngine();
  await a.write('pki/config/crl', { unified_crl: true, cross_cluster_revocation: true });
  await a.write('pki/config/auto-tidy', {
    enabled: true,
    tidy_cert_store: true,
    tidy_expired_issuers: true,
    interval_duration: 10,
    min_startup_backoff_duration: 1,
    max_startup_backoff_duration: 1,
  });
  await regions.inStep(a, b);
  const calls = t.mock.method(b.vault.core.replication.performance, 'call');
  const { lines } = regions.env.log;
  const failuresSince = (start: number) =>
    lines
      .slice(start)
      .filter(({ level, subsystem }) => /warn|error/.test(level) && subsystem !== 'replication');
  const start = lines.length;
  await clock.advance(5000);
  // Now no cluster writes the set, and every rotation falls due.
  await regions.settle(a.write(`${PERFORMANCE}/primary/demote`));
  const users = [...database.users];
  const latest = async () => (await b.read('transit/keys/aes')).at('data.latest_version');
  clock.setNow(clock.now() + 2 * HOUR_MS);
  await clock.advance(61_000);
  assert.deepEqual(
    [failuresSince(start), calls.mock.callCount(), [...database.users], await latest()],
    [[], 0, users, 1],
  );
  assert.equal((await b.read('pki/tidy-status')).at('data.state'), 'Finished');
  assert.match((await b.read('database/static-creds/app')).text('warnings'), /due or in progress/);

  await regions.settle(b.write(`${PERFORMANCE}/secondary/promote`));
  await regions.until(
    'both are rotated',
    async () => (await latest()) === 2 && database.users.get('app') !== new Map(users).get('app'),
  );
  assert.deepEqual(failuresSince(start), []);
});

test('a secondary follows root rotations that it missed, and drops its users after their connection is deleted', async () => {
  const { regions, a, b, database, clock, cut, must } = await everyEngine();
  await cut();
  for (let n = 0; n < 3; n++) await a.write('database/rotate-root/cache');
  const creds = await must('read', 'database/creds/reader');
  regions.network.heal(a.address, b.address);
  await regions.inStep(a, b);
  await clock.advance(1100);
  await a.send('delete', 'database/config/cache');
  await regions.inStep(a, b);
  assert.ok(!(await engineKeys(b, 'shared')).includes('password/root/cache'));
  await must('update', 'sys/leases/revoke', { lease_id: creds.text('lease_id') });
  await regions.until('the user is dropped', () => !database.users.has(creds.text('data.username')));
  await clock.advance(1100);
  assert.ok(!(await engineKeys(b, 'local')).includes('kept/cache'));
});

test('a secondary drops its users and deletes its local paths after the primary has disabled the mounts', async () => {
  const { regions, a, b, database } = await everyEngine();
  const user = (await b.read('database/creds/reader')).text('data.username');
  await issue(b);
  database.isAway = true;
  for (const path of ['database', 'pki']) await regions.settle(a.send('delete', `sys/mounts/${path}`));
  await regions.until(
    'the shared data is gone',
    async () => !(await engineKeys(b, 'shared')).includes('seed'),
  );
  database.isAway = false;
  await regions.until('nothing is left', async () => (await engineKeys(b, 'local')).length === 0);
  assert.ok(!database.users.has(user));
});

test("the promoted DR secondary of a secondary finds the users whose leases were lost, and leaves the primary's alone", async () => {
  const { regions, a, b, clock } = await everyEngine();
  const d = await regions.add('d');
  await regions.settle(b.write(`${DR}/primary/enable`));
  await regions.enable(b, d);
  await regions.part(b, d);
  for (const site of [a, b]) await site.read('database/creds/reader');
  await regions.settle(b.vault.close());
  await regions.settle(d.operate('promote', { force: true }));
  await clock.advance(3000);
  assert.equal((await regions.settle(d.read('database/status/cache'))).at('data.recovered_users'), 1);
});

test('a secondary drops its users although it learns of a root rotation and of the disabled mount together', async () => {
  const { regions, a, b, database, clock, cut, must } = await everyEngine();
  const creds = await must('read', 'database/creds/reader');
  await cut();
  await a.write('database/rotate-root/cache');
  await regions.settle(a.send('delete', 'sys/mounts/database'));
  await clock.advance(2000);
  await b.restart();
  regions.network.heal(a.address, b.address);
  await regions.settle(b.write('sys/unseal', { key: a.keys.unseal }));
  await regions.until(
    'the password is gone',
    async () => !(await engineKeys(b, 'shared')).includes('password/root/cache'),
  );
  await regions.until('the user is dropped', () => !database.users.has(creds.text('data.username')));
});

test("a secondary calls an ended token invalid, and one of the primary's, also before it forwards", async () => {
  const { regions, a, b } = await Regions.joined();
  const tokenOf = async (site: Site) => (await site.write('auth/token/create')).text('auth.client_token');
  const ended = await tokenOf(b);
  await b.write('auth/token/revoke', { token: ended });
  for (const token of [ended, await tokenOf(a)]) {
    for (const [operation, path] of [
      ['read', 'sys/internal/ui/mounts/kv/a'],
      ['read', 'kv/a'],
      ['update', 'kv/a'],
    ] as const) {
      const answer = await regions.settle(b.send(operation, path, {}, token));
      assert.match(
        `${answer.status} ${answer.text('errors')}`,
        /^403 .*invalid token/s,
        `${operation} ${path}`,
      );
    }
  }
});
