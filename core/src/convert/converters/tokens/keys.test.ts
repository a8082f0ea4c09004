import assert from 'node:assert/strict';
import { test } from 'node:test';
import { BATCH_KEYS_CHECK_MS } from '../../../model/tokens/imported/batch-keys.ts';
import { IMPORTED_BATCH_KEY, IMPORTED_HMAC_KEY } from '../../../model/tokens/keys.ts';
import { snapshotOf } from '../../../replication/testing/snapshot.ts';
import { converted } from '../../../testing/convert/converted.ts';
import { accepted, HOUR_MS, HOUR_NS, TokenSource } from '../../../testing/convert/token-source.ts';
import { restore } from '../../../testing/performance/steps.ts';
import { Regions } from '../../../testing/regions.ts';
import { DR, type Site, Sites } from '../../../testing/sites.ts';

const WINDOW = 'sys/import/batch-tokens';

function entry(site: Site, key: string) {
  return site.vault.core.store.read((tx) => tx.get(key));
}

test('only tokens that the source could have issued are accepted', async (t) => {
  const s = new TokenSource();
  s.mount('auth/okta/', 'okta');
  const inner = s.token();
  const now = s.env.clock.now() / 1000;
  const genuine = { inner, long: s.long(inner), batch: s.batch(), old: s.batch().slice('hv'.length) };
  const { site } = await converted(t, s, { exclude: ['auth/okta'] });
  const others = {
    foreignLong: s.long(inner, 'another key'),
    nested: s.long(genuine.long),
    foreignBatch: s.batch({}, new Uint8Array(32)),
    root: s.batch({ policies: ['default', ' Root'] }),
    service: s.batch({ type: 1 }),
    unknownField: s.batch({ unknown: 'a restriction' }),
    inline: s.batch({ inlinePolicy: 'path "*" { capabilities = ["deny"] }' }),
    expired: s.batch({ creationSeconds: now - 3600 }),
    later: s.batch({ creationSeconds: now + 3600 }),
    excluded: s.batch({ path: 'auth/okta/login' }),
  };
  assert.deepEqual(await accepted(site, { ...genuine, ...others }), Object.keys(genuine));
  const cut = [genuine.long, genuine.batch].flatMap((text) =>
    [...text].map((_, at) => text.slice(0, at || 1)),
  );
  assert.deepEqual(await accepted(site, Object.fromEntries(cut.entries())), []);
});

test('a batch token of a deleted namespace does not become one of the root namespace', async (t) => {
  const s = new TokenSource();
  s.tenant('team/', 'AbCdE');
  const tokens = { batch: s.batch({ namespaceId: 'AbCdE' }) };
  const { site, call } = await converted(t, s);
  assert.deepEqual(await accepted(site, tokens), ['batch']);
  await call('delete', 'sys/namespaces/team');
  assert.deepEqual(await accepted(site, tokens), []);
});

test('the keys of batch tokens last for the longest TTL, and are then deleted', async (t) => {
  const s = new TokenSource();
  s.mount('auth/apps/', 'approle', { config: { max_lease_ttl: 1000 * HOUR_NS } });
  const tokens = { batch: s.batch({ ttlNs: 2000 * HOUR_NS }) };
  const { site, call, env } = await converted(t, s);
  await env.clock.advance(0);
  assert.equal((await call('read', WINDOW)).at('data.expire_time'), s.inHours(1000));
  await site.write(WINDOW, { ttl: '2h' });
  assert.equal((await call('read', 'auth/token/lookup-self', {}, tokens.batch)).at('data.ttl'), 7200);
  env.clock.setNow(env.clock.now() + 2 * HOUR_MS);
  assert.deepEqual(await accepted(site, tokens), []);
  assert.equal((await call('update', WINDOW, { ttl: '2h' })).status, 400);
  await env.clock.advance(BATCH_KEYS_CHECK_MS);
  assert.equal(await entry(site, IMPORTED_BATCH_KEY), undefined);
});

test('a rotation that revokes batch tokens revokes the imported ones too', async (t) => {
  const s = new TokenSource();
  const { site } = await converted(t, s);
  const tokens = { batch: s.batch() };
  const keys = (await entry(site, IMPORTED_BATCH_KEY)) ?? assert.fail();
  const { sites, a } = await Sites.pair();
  await a.vault.core.store.transact(async (tx) => tx.put(IMPORTED_BATCH_KEY, keys));
  await sites.settle(a.write('sys/rotate/root'));
  assert.deepEqual(await accepted(a, tokens), ['batch']);
  await sites.settle(a.write('sys/rotate/root', { revoke_batch_tokens: true }));
  assert.deepEqual(await accepted(a, tokens), []);
});

test('imported and native batch tokens outlast a restore, unless a rotation has revoked them', async (t) => {
  const s = new TokenSource();
  const { site } = await converted(t, s);
  const keys = (await entry(site, IMPORTED_BATCH_KEY)) ?? assert.fail();
  const regions = new Regions();
  const a = await regions.add('a');
  await a.vault.core.store.transact(async (tx) => tx.put(IMPORTED_BATCH_KEY, keys));
  const native = await a.write('auth/token/create', { type: 'batch', policies: ['default'] });
  const tokens = { imported: s.batch(), native: native.text('auth.client_token') };
  const snapshot = await regions.settle(snapshotOf(a.vault.core));
  const valid = [];
  for (const revoke_batch_tokens of [false, true, false]) {
    await regions.settle(a.write('sys/rotate/root', { revoke_batch_tokens }));
    await restore(regions, a, snapshot);
    valid.push(await accepted(a, tokens));
  }
  assert.deepEqual(valid, [['imported', 'native'], [], []]);
});

test('an imported batch token promotes a DR secondary, where a lost deletion of the keys is put back', async (t) => {
  const s = new TokenSource();
  const { site } = await converted(t, s);
  const { sites, a, b } = await Sites.pair();
  for (const key of [IMPORTED_BATCH_KEY, IMPORTED_HMAC_KEY]) {
    const value = (await entry(site, key)) ?? assert.fail(key);
    await a.vault.core.store.transact(async (tx) => tx.put(key, value));
  }
  await a.write('sys/policy/promote', {
    policy: `path "${DR}/secondary/promote" { capabilities = ["update"] }`,
  });
  const tokens = {
    long: s.long(a.keys.root),
    batch: s.batch({ policies: ['default', 'promote'] }).slice('hv'.length),
  };
  await sites.part(a, b);
  await a.send('delete', WINDOW);
  assert.deepEqual(await accepted(a, tokens), ['long']);
  const promote = (dr_operation_token: string) =>
    b.send('update', `${DR}/secondary/promote`, { dr_operation_token });
  assert.equal((await promote(s.batch())).status, 403);
  assert.equal((await sites.settle(promote(tokens.batch))).status, 200);
  assert.deepEqual(await accepted(b, tokens), ['long', 'batch']);
  await sites.rejoin(b, a);
  await sites.env.clock.advance(1000);
  assert.deepEqual(await accepted(b, tokens), ['long']);
});
