/** Tests how key material reaches the secondaries, with complete servers. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { BACKENDS } from '../../../backends/backends.ts';
import type { Json } from '../../../model/logical/request.ts';
import { type Answer, DR, type Site, Sites } from '../../../testing/sites.ts';
import type { SafetySettings } from '../safety/settings.ts';
import { NOTES_MAX } from './notes.ts';

const SYNCHRONOUS = { durability: 1, durabilityTimeoutMs: 300 };
const PLAINTEXT = { plaintext: 'c2VjcmV0' };
const BATCH = { type: 'batch', policies: ['default'] };

async function pairWithKey(safety: Partial<SafetySettings> = {}) {
  const pair = await Sites.pair(safety);
  await pair.a.write('sys/mounts/transit', { type: 'transit' });
  await pair.a.write('transit/keys/k', { exportable: true, auto_rotate_period: '1h' });
  return pair;
}

async function unprotected(site: Site): Promise<string[]> {
  const rows = (await site.read(`${DR}/readiness`)).rows('data.checks', 'name', 'state', 'subject');
  return rows.flatMap((row) => /^keys warn (.+)/.exec(row)?.[1] ?? []);
}

async function restart(sites: Sites, site: Site): Promise<void> {
  await sites.settle(site.vault.core.seal.seal());
  await sites.settle(site.write('sys/unseal', { key: site.keys.unseal }));
}

test('synchronous mode uses no key that a rotation left unconfirmed, also after a restart', async () => {
  const { sites, a, b } = await pairWithKey(SYNCHRONOUS);
  const send = (path: string, body: Json = {}) => sites.settle(a.send('update', path, body));
  const ciphertext = (await a.write('transit/encrypt/k', PLAINTEXT)).text('data.ciphertext');
  await a.write('transit/keys/other');
  sites.network.hold(a.address, b.address);
  assert.equal((await send('transit/keys/k/rotate')).status, 504);
  const refusesUse = async () => {
    const answers = [
      await send('transit/encrypt/k', PLAINTEXT),
      await send('transit/rewrap/k', { ciphertext }),
      await send('transit/hmac/k', { input: 'eA==' }),
      await send('transit/datakey/plaintext/k'),
      await sites.settle(a.read('transit/export/encryption-key/k')),
    ];
    for (const answer of answers) {
      assert.match(`${answer.status} ${answer.text('errors')}`, /^503 the key material of transit\/keys\/k /);
    }
    assert.equal((await send('transit/decrypt/k', { ciphertext })).status, 200);
    assert.equal((await send('transit/encrypt/k', { ...PLAINTEXT, key_version: 1 })).status, 200);
    assert.equal((await send('transit/encrypt/other', PLAINTEXT)).status, 200);
    const shown = await a.read('transit/keys/k');
    assert.equal(shown.at('data.latest_version'), 2);
    assert.match(shown.text('warnings'), /No DR secondary has confirmed/);
    assert.deepEqual(await unprotected(a), ['transit/keys/k']);
  };
  await refusesUse();
  sites.network.cut(a.address, b.address);
  sites.network.release(a.address, b.address);
  await restart(sites, a);
  await refusesUse();

  await sites.reconnect(a, b);
  assert.match((await a.write('transit/encrypt/k', PLAINTEXT)).text('data.ciphertext'), /^vault:v2:/);
  await sites.part(a, b);
  await restart(sites, a);
  assert.equal((await send('transit/encrypt/k', PLAINTEXT)).status, 200, 'the confirmation is stored');
});

test('an encryption beside a rotation that still waits gets no ciphertext', async () => {
  const { sites, a, b } = await pairWithKey();
  await a.write('sys/mounts/transit/tune', { durability: 'remote:1' });
  const { ledger } = a.vault.core.barrier;
  sites.network.hold(a.address, b.address);
  const committed = ledger.advanced(ledger.head().index);
  const rotation = a.send('update', 'transit/keys/k/rotate');
  await committed;
  assert.equal((await sites.settle(a.send('update', 'transit/encrypt/k', PLAINTEXT))).status, 503);
  assert.equal((await sites.settle(rotation)).status, 504);
  await a.write(`${DR}/safety/suspend`);
  assert.equal((await sites.settle(a.send('update', 'transit/encrypt/k', PLAINTEXT))).status, 200);
});

test('certificates, identity tokens, codes and batch tokens depend on no unconfirmed key', async () => {
  const { sites, a, b } = await Sites.pair(SYNCHRONOUS);
  for (const type of ['pki', 'ssh', 'totp']) await a.write(`sys/mounts/${type}`, { type });
  await a.write('pki/roles/r', { allow_any_name: true, no_store: true, key_type: 'ec', ttl: '1h' });
  await a.write('ssh/roles/r', { key_type: 'ca', allow_user_certificates: true, allowed_users: '*' });
  await a.write('identity/oidc/key/k', { algorithm: 'ES256', allowed_client_ids: '*' });
  await a.write('identity/oidc/role/r', { key: 'k' });
  await a.write('sys/policies/acl/all', { policy: 'path "*" { capabilities = ["read"] }' });
  await a.write('sys/auth/userpass', { type: 'userpass' });
  await a.write('auth/userpass/users/u', { password: 'p', token_policies: 'all' });
  const user = (await a.write('auth/userpass/login/u', { password: 'p' })).text('auth.client_token');
  // The first token stores the issuer.
  await a.send('read', 'identity/oidc/token/r', {}, user);
  const cases: readonly (readonly [string, Json, () => Promise<Answer>])[] = [
    [
      'pki/root/generate/internal',
      { common_name: 'ca', key_type: 'ec', ttl: '48h' },
      () => a.send('update', 'pki/issue/r', { common_name: 'x' }),
    ],
    [
      'ssh/config/ca',
      { key_type: 'ed25519' },
      () => a.send('update', 'ssh/issue/r', { key_type: 'ed25519', valid_principals: 'u' }),
    ],
    ['identity/oidc/key/k/rotate', {}, () => a.send('read', 'identity/oidc/token/r', {}, user)],
    ['totp/keys/k', { key: 'JBSWY3DPEHPK3PXP' }, () => a.read('totp/code/k')],
    ['sys/rotate', {}, () => a.send('update', 'auth/token/create', BATCH)],
  ];
  for (const [path, body, use] of cases) {
    sites.network.hold(a.address, b.address);
    assert.equal((await sites.settle(a.send('update', path, body))).status, 504, path);
    assert.match((await sites.settle(use())).text('errors'), /is not used yet/, path);
    assert.equal((await a.read('identity/oidc/.well-known/keys')).status, 200);
    sites.network.release(a.address, b.address);
    await sites.inSync(a, b);
    assert.equal((await sites.settle(use())).status, 200, path);
  }
});

test('a job generates no key in synchronous mode without a secondary, so the old version stays in use', async () => {
  const { sites, a, b, clock } = await pairWithKey(SYNCHRONOUS);
  await sites.part(a, b);
  await clock.advance(3_700_000);
  assert.match((await a.write('transit/encrypt/k', PLAINTEXT)).text('data.ciphertext'), /^vault:v1:/);
  sites.network.heal(a.address, b.address);
  await sites.until('rotated', async () => (await a.read('transit/keys/k')).at('data.latest_version') === 2);
});

test('asynchronous mode waits for a connected secondary; without one it warns, and readiness names the key', async () => {
  const { sites, a, b } = await pairWithKey();
  const head = (site: Site) => site.vault.core.barrier.ledger.head().index;
  assert.equal((await a.write('sys/rotate')).status, 204);
  assert.equal(head(b), head(a));

  sites.network.hold(a.address, b.address);
  assert.match((await sites.settle(a.write('transit/keys/k/rotate'))).text('warnings'), /transit\/keys\/k\./);
  sites.network.cut(a.address, b.address);
  sites.network.release(a.address, b.address);
  await sites.env.clock.advance(1);
  assert.match(
    (await a.write('transit/encrypt/first', PLAINTEXT)).text('warnings'),
    /transit\/keys\/first\./,
  );
  assert.match((await a.write('sys/rotate')).text('warnings'), /sys\/rotate\./);
  assert.equal((await a.write('transit/encrypt/k', PLAINTEXT)).at('warnings'), null);
  assert.equal((await a.write('kv/data/x', { data: {} })).at('warnings'), null);
  await restart(sites, a);
  assert.deepEqual((await unprotected(a)).sort(), ['sys/rotate', 'transit/keys/first', 'transit/keys/k']);

  await sites.reconnect(a, b);
  assert.deepEqual(await unprotected(a), []);
});

test('keys beyond the bound of notes are still named, and confirmed together', async () => {
  const { sites, a, b } = await pairWithKey();
  await sites.part(a, b);
  for (let n = 0; n <= NOTES_MAX; n++) await a.write(`transit/keys/k${n}`);
  assert.equal(a.vault.core.replication.keys.unprotected().at(-1), 'further keys');
  assert.equal((await unprotected(a)).length, 21);
  await sites.reconnect(a, b);
  assert.ok(a.vault.core.replication.keys.isIdle);
});

test('a primary without secondaries warns of nothing', async () => {
  const a = await new Sites().add('a');
  await a.write(`${DR}/primary/enable`);
  assert.equal((await a.write('sys/rotate')).status, 204);
});

test('after a failover, keys are unprotected until the former primary follows', async () => {
  const { sites, a, b } = await pairWithKey();
  await sites.part(a, b);
  await sites.settle(b.operate('promote'));
  assert.deepEqual(await unprotected(b), []);
  assert.match((await b.write('transit/keys/k/rotate')).text('warnings'), /transit\/keys\/k\./);
  assert.deepEqual(await unprotected(b), ['transit/keys/k']);
});

test('the term of the keyring passes those that a failover has lost', async () => {
  const { sites, a, b } = await Sites.pair();
  const term = (site: Site) => site.vault.core.barrier.keyStatus().term;
  await sites.part(a, b);
  for (let n = 0; n < 3; n++) await a.write('sys/rotate');
  await sites.settle(b.operate('promote'));
  assert.ok(term(b) > term(a));
});

test('every path that is declared to describe a key has a read', () => {
  for (const { name, keys } of BACKENDS) {
    // A second name of a type has no routes of its own.
    const routes = BACKENDS.filter((one) => one.keys === keys).flatMap((one) => one.routes);
    for (const path of keys.keyMaterial.flatMap(({ material }) => material?.describedAt ?? [])) {
      assert.ok(
        routes.some(({ endpoint }) => endpoint.path === path && endpoint.operations.read),
        `${name}: ${path}`,
      );
    }
  }
});
