/** Who may export, and which server rotates and revokes during and after an export, on a DR pair. */
import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { EXPORT_SILENCE_MS, type ExportStatus } from '@holdfast/api/export-status';
import { putLock } from '../backends/auth/lockout/locks.ts';
import { toHex, utf8 } from '../base/bytes.ts';
import type { Json } from '../model/logical/request.ts';
import { testRequest } from '../model/logical/testing/request.ts';
import type { ArchiveFile } from '../storage/archive/archive.ts';
import { scratchEdge } from '../testing/backup-edge.ts';
import { emptyVault, TARGET_PLUGINS } from '../testing/convert/exported.ts';
import { TestSource } from '../testing/convert/source.ts';
import { type Answer, DR, type Site, Sites } from '../testing/sites.ts';
import { tokenOf } from '../testing/tokens.ts';

const SECRET = { data: { password: 'kept' } };
const STEPS = ['start', 'snapshot', 'complete'] as const;

async function pair(t: TestContext) {
  const sites = new Sites();
  const { clock } = sites.env;
  const state = { scratches: 0, file: undefined as ArchiveFile | undefined };
  sites.backupEdge = { ...scratchEdge(state), unpack: () => state.file ?? assert.fail() };
  const { a, b } = await Sites.pair({}, sites);
  t.after(() => Promise.all([a.vault.close(), b.vault.close()]));
  await a.write('kv/data/app', SECRET);
  const send = (site: Site, ...request: Parameters<Site['send']>) => sites.settle(site.send(...request));
  const status = async () => (await send(a, 'read', 'sys/export')).at('data') as ExportStatus;

  async function prepare(
    more: Json = {},
    token = a.keys.root,
    target = emptyVault(sites.env),
    site = a,
  ): Promise<Answer> {
    state.file = await target.file();
    const body = {
      target_address: 'https://vault.test:8200',
      target_snapshot: 'AA==',
      target_keys: target.shares.map(toHex),
      target_plugins: TARGET_PLUGINS,
      partial: true,
    };
    return send(site, 'update', 'sys/export', { ...body, ...more }, token);
  }
  const step = (name: (typeof STEPS)[number], nonce: string, token = a.keys.root) =>
    send(a, name === 'snapshot' ? 'read' : 'update', `sys/export/${name}`, { nonce }, token);
  async function read(more: Json = {}): Promise<string> {
    const nonce = (await prepare(more)).text('data.nonce');
    await send(a, 'update', 'sys/export/update', { nonce, key: a.keys.unseal }, '');
    assert.equal((await step('start', nonce)).status, 200);
    await sites.until('the data is read', async () => (await status()).state !== 'exporting');
    return nonce;
  }
  /** Reads the export's snapshot, as the edge does when it sends it. */
  async function download(nonce: string): Promise<void> {
    const request = testRequest({
      operation: 'read',
      path: 'sys/export/snapshot',
      body: { nonce },
      token: a.keys.root,
    });
    const archive = (await sites.settle(a.vault.handle(request))).archive ?? assert.fail('no snapshot');
    await sites.settle(Array.fromAsync(archive.state));
    archive.seal(utf8('sums'));
  }
  async function mustServe(site = a): Promise<void> {
    assert.equal((await send(site, 'update', 'kv/data/app', SECRET)).status, 200);
    await sites.until('the scratch data is gone', async () => state.scratches === 0);
  }
  return { sites, clock, a, b, send, status, prepare, step, read, download, mustServe };
}

function refused({ status, text }: Answer, expected: number, reason: RegExp): void {
  assert.match(text('errors'), reason);
  assert.equal(status, expected);
}

test('no policy grants an export, and a root token needs the key holders', async (t) => {
  const { a, send, prepare, step, status } = await pair(t);
  await a.write('sys/policies/acl/all', {
    policy: 'path "*" { capabilities = ["create", "read", "update", "delete", "sudo"] }',
  });
  const admin = await tokenOf(a, { policies: ['all'] });
  const otherRoot = await tokenOf(a);
  refused(await prepare({ dry_run: true }, admin), 403, /needs a root token/);
  refused(await prepare({ quick: true }), 400, /only for a dry run/);
  const nonce = (await prepare()).text('data.nonce');
  for (const operation of ['read', 'delete'] as const)
    refused(await send(a, operation, 'sys/export', {}, admin), 403, /needs a root token/);
  for (const name of STEPS) {
    refused(await step(name, nonce, admin), 403, /needs a root token/);
    refused(await step(name, nonce), 400, /needs a quorum/);
  }
  const submit = (body: Json) => send(a, 'update', 'sys/export/update', { nonce, ...body }, '');
  refused(await submit({ key: '09'.repeat(32) }), 400, /not one of the current unseal keys/);
  refused(
    await submit({ key: a.keys.unseal, nonce: '00000000-0000-4000-8000-000000000000' }),
    400,
    /^no export with this nonce/,
  );
  assert.equal((await status()).state, 'awaiting-keys');
  assert.equal((await submit({ key: a.keys.unseal })).text('data.state'), 'authorized');
  for (const name of STEPS) refused(await step(name, nonce, otherRoot), 403, /only the token that prepared/);
  await a.write('kv/data/app', SECRET);
});

test('a dry run needs no key share, stops nothing, and yields no snapshot', async (t) => {
  const { sites, a, send, prepare, step, status, mustServe } = await pair(t);
  const nonce = (await prepare({ dry_run: true })).text('data.nonce');
  refused(await send(a, 'update', 'sys/export/update', { nonce, key: a.keys.unseal }, ''), 400, /dry run/);
  await sites.until('it has ended', async () => (await status()).state === 'completed');
  assert.equal((await status()).report?.mounts.find(({ path }) => path === 'kv/')?.exported, 1);
  for (const name of STEPS) refused(await step(name, nonce), 400, /dry run/);
  await mustServe();
});

test('a target with data, with an unknown key, or without -partial for a loss is refused', async (t) => {
  const { sites, a, prepare, read, status, mustServe } = await pair(t);
  const used = new TestSource();
  used.mount('payroll/', 'kv');
  refused(
    await prepare({}, a.keys.root, emptyVault(sites.env, used)),
    400,
    /not empty: it has the mount payroll\//,
  );
  for (const [key, value, what] of [
    ['sys/token/id/h01', '{"policies":["admin"]}', /a token that is not a root token/],
    ['sys/token/roles/ci', '{}', /the token role ci/],
  ] as const) {
    const entries = new TestSource();
    entries.put(key, value);
    refused(await prepare({}, a.keys.root, emptyVault(sites.env, entries)), 400, what);
  }
  refused(await prepare({ target_keys: ['09'.repeat(33), '08'.repeat(33)] }), 400, /do not open the target/);
  await read({ partial: false });
  assert.match((await status()).message, /accept their loss with -partial/);
  await mustServe();
});

test('while an export is in progress, writes are refused and no lease is revoked; an inactive operator ends it', async (t) => {
  const { sites, clock, a, send, read, status, mustServe } = await pair(t);
  await a.write('auth/token/create', { ttl: '20s' });
  const accessors = async () =>
    ((await send(a, 'list', 'sys/leases/lookup/auth/token/create')).at('data.keys') ?? []) as string[];
  await read();
  const { root } = a.vault.core.barrier.ledger.head();
  refused(await send(a, 'update', 'kv/data/app', SECRET), 503, /takes no writes meanwhile/);
  refused(await send(a, 'read', 'accounts/creds/web'), 503, /takes no writes meanwhile/);
  assert.equal((await send(a, 'read', 'kv/data/app')).status, 200);
  for (let n = 0; n < 4; n++) {
    await clock.advance(EXPORT_SILENCE_MS / 2);
    assert.equal((await status()).state, 'ready');
  }
  assert.equal(a.vault.core.barrier.ledger.head().root, root);
  await clock.advance(EXPORT_SILENCE_MS + 2000);
  assert.match((await status()).message, /sent no request/);
  await mustServe();
  await sites.until('the expired token is revoked', async () => (await accessors()).length === 0);
});

for (const [what, interrupt] of Object.entries({
  'a cancellation': (site: Site) => site.send('delete', 'sys/export'),
  'a step-down': (site: Site) => site.send('update', 'sys/step-down'),
  'a restart': (site: Site) => site.restart().then(() => site.write('sys/unseal', { key: site.keys.unseal })),
})) {
  test(`after ${what}, the export yields nothing and the cluster serves as before`, async (t) => {
    const { sites, a, read, step, download, mustServe } = await pair(t);
    const nonce = await read();
    await download(nonce);
    await sites.settle(interrupt(a));
    await sites.until(
      'it takes writes',
      async () => (await sites.settle(a.send('update', 'kv/data/app', SECRET))).status === 200,
    );
    for (const name of STEPS) assert.equal((await step(name, nonce)).status, 400);
    await mustServe();
  });
}

test('after it has completed, neither site serves, also after a restart and a promotion', async (t) => {
  const { sites, clock, a, b, send, prepare, read, step, download, mustServe } = await pair(t);
  await a.write('auth/token/create', { ttl: '20s' });
  const nonce = await read();
  refused(await step('complete', nonce), 400, /not been downloaded/);
  await download(nonce);
  assert.equal((await step('complete', nonce)).status, 200);
  sites.network.cut(a.address, b.address);
  await a.restart();
  await sites.settle(a.write('sys/unseal', { key: a.keys.unseal }));
  await sites.settle(b.operate('promote'));
  for (const site of [a, b]) {
    refused(await send(site, 'read', 'kv/data/app'), 503, /was exported/);
    const health = await send(site, 'read', 'sys/health');
    assert.deepEqual([health.status, health.at('exported')], [503, true]);
    assert.equal((await send(site, 'read', `${DR}/status`)).at('data.serving'), null);
    assert.match(
      (await send(site, 'read', `${DR}/readiness`)).text('data.summary'),
      /out of service.*was exported/,
    );
  }
  const leases = () => b.vault.core.store.read((tx) => tx.scan('local/lease/id/', 10));
  const before = await leases();
  await clock.advance(120_000);
  assert.deepEqual([before.length > 0, await leases()], [true, before]);
  refused(await prepare(), 400, /was exported/);
  refused(await send(b, 'delete', 'sys/export'), 400, /Stop the target for good/);
  const forced = testRequest({
    operation: 'delete',
    path: 'sys/export',
    query: { force: ['true'] },
    token: b.keys.root,
  });
  assert.equal((await sites.settle(b.handle(forced))).status, 204);
  await mustServe(b);
});

test('it neither begins nor completes without its DR secondary', async (t) => {
  const { sites, clock, a, b, prepare, read, step, download, mustServe } = await pair(t);
  const nonce = await read();
  await download(nonce);
  sites.network.cut(a.address, b.address);
  refused(await step('complete', nonce), 400, /secondary/);
  await mustServe();
  await clock.advance(60_000);
  refused(await prepare(), 400, /must stop every DR secondary/);
  assert.equal((await prepare({ dry_run: true })).status, 200);
  await sites.settle(a.write(`${DR}/primary/revoke-secondary`, { id: 'b' }));
  assert.equal((await prepare()).status, 200);
});

test('it does not begin while a former primary may serve', async (t) => {
  const { sites, a, b, prepare, mustServe } = await pair(t);
  const prepareAtB = (more: Json = {}) => prepare(more, a.keys.root, undefined, b);
  sites.network.cut(a.address, b.address);
  await sites.settle(b.operate('promote'));
  await mustServe(a);
  refused(await prepareAtB(), 400, /the former primary .* may still serve/);
  assert.equal((await prepareAtB({ dry_run: true })).status, 200);
  await sites.settle(b.write(`${DR}/primary/disable`, {}));
  assert.equal((await prepareAtB()).status, 200);
});

test('a write that passes the write guard fails the export', async (t) => {
  const { a, read, step, download, mustServe } = await pair(t);
  const nonce = await read();
  await download(nonce);
  await a.vault.core.store.transact(async (tx) => tx.delete('shared/core/policy/acl/default'));
  refused(await step('complete', nonce), 400, /has changed the data/);
  await mustServe();
});

test('failed logins and denied requests store nothing during an export, so they cannot fail the export', async (t) => {
  const { a, send, read, step, download } = await pair(t);
  await a.write('sys/auth/apps', { type: 'approle' });
  await a.write('auth/apps/role/web', { role_id: 'web' });
  const limited = await tokenOf(a, { policies: ['default'], num_uses: 2 });
  const nonce = await read();
  for (let n = 0; n < 6; n++)
    refused(
      await send(a, 'update', 'auth/apps/login', { role_id: 'web', secret_id: 'wrong' }, ''),
      503,
      /exporting/,
    );
  refused(await send(a, 'read', 'kv/data/app', {}, limited), 503, /exporting/);
  await download(nonce);
  assert.equal((await step('complete', nonce)).status, 200);
});

test('a rekey ends the consent of the former key holders', async (t) => {
  const { a, send, prepare, step } = await pair(t);
  const nonce = (await prepare()).text('data.nonce');
  await send(a, 'update', 'sys/export/update', { nonce, key: a.keys.unseal }, '');
  const rekey = await send(a, 'update', 'sys/rekey/init', { secret_shares: 3, secret_threshold: 2 });
  const done = await send(a, 'update', 'sys/rekey/update', {
    nonce: rekey.text('nonce'),
    key: a.keys.unseal,
  });
  assert.equal(done.at('complete'), true);
  refused(await step('start', nonce), 400, /a rekey has replaced/);
});

test('an expired lock is not deleted during an export', async (t) => {
  const { a, clock, sites, read, status } = await pair(t);
  const lock = { user: 'ann', until: clock.now() + 1000 };
  await a.vault.core.store.transact(async (tx) => putLock(tx, sites.env, 'auth_userpass_1', lock));
  await clock.advance(2000);
  await read();
  assert.equal((await status()).state, 'ready');
});

test('a read that would store something is refused during an export', async (t) => {
  const { a, clock, send, read, step, download } = await pair(t);
  await a.write('sys/mounts/pki', { type: 'pki' });
  await a.write('pki/config/crl', { expiry: '10s' });
  await a.write('pki/root/generate/internal', { common_name: 'root', key_type: 'ec' });
  const nonce = await read();
  await clock.advance(15_000);
  refused(await send(a, 'read', 'pki/cert/crl', {}, ''), 503, /exporting/);
  await download(nonce);
  assert.equal((await step('complete', nonce)).status, 200);
});
