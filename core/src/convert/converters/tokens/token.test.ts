import assert from 'node:assert/strict';
import { test } from 'node:test';
import { converted } from '../../../testing/convert/converted.ts';
import { accepted, HOUR_NS, TokenSource } from '../../../testing/convert/token-source.ts';

const ROOT = { policies: ['root'], ttl: 0 };

test('a token that was revoked, spent or expired stays dead, with all below it', async (t) => {
  const s = new TokenSource();
  s.mount('auth/leaving/', 'userpass', { tainted: true });
  s.mount('auth/okta/', 'okta');
  const expired = { expire_time: s.inHours(-0.1) };
  const parents = {
    alive: s.token(),
    root: s.token(ROOT, null),
    marked: s.token({ num_uses: -1, cubbyhole_id: 'left' }),
    markedOld: s.token({ num_uses: 3, NumUses: -1 }),
    markedRoot: s.token({ ...ROOT, num_uses: -1 }, null),
    revokedRoot: s.token(ROOT, expired),
    expired: s.token({}, expired),
    irrevocable: s.token({}, { revokeErr: 'failed' }),
    noLease: s.token({}, null),
    limitedRootWithoutLease: s.token({ policies: ['root'] }, null),
    noExpiry: s.token({ ttl: 0 }, { expire_time: null }),
    halfDisabled: s.token({ path: 'auth/leaving/login/ann' }),
    excludedMount: s.token({ path: 'auth/okta/login/ann' }),
    noMount: s.token({ path: 'auth/gone/login' }),
    excluded: s.token({ accessor: 'unwanted' }),
    noEntity: s.token({ entity_id: 'e0000000-0000-4000-8000-000000000000' }),
  };
  s.cubbyhole.put('left/note', { a: 'b' });
  const below = (make: (parent: string) => string) =>
    Object.fromEntries(Object.entries(parents).map(([name, parent]) => [name, make(parent)]));
  const grandchildren = below((parent) => s.token({ ...ROOT, parent: s.token({ parent }) }, null));
  const { site } = await converted(t, s, {
    exclude: ['auth/leaving', 'auth/okta', 'auth/token/accessors/unwanted'],
  });
  for (const tokens of [
    parents,
    grandchildren,
    below((parent) => s.batch({ parent })),
    below((text) => s.long(text)),
  ])
    assert.deepEqual(await accepted(site, tokens), ['alive', 'root']);
  assert.deepEqual(await site.vault.core.store.read((tx) => tx.scan('local/cubbyhole/', 1)), []);
});

test('a revoke-orphan that the snapshot caught leaves its service children as orphans', async (t) => {
  const s = new TokenSource();
  const parent = s.token({ num_uses: -1, accessor: 'going' }, null);
  s.delete(`sys/token/accessor/${s.salted('going')}`);
  const child = s.token({ parent });
  const alive = { child, grandchild: s.token({ parent: child }), ofDeleted: s.token({ parent: 'deleted' }) };
  const { site, call } = await converted(t, s);
  assert.deepEqual(
    await accepted(site, { parent, batch: s.batch({ parent }), ...alive }),
    Object.keys(alive),
  );
  await call('update', 'auth/token/revoke', { token: child });
  assert.deepEqual(await accepted(site, alive), ['ofDeleted']);
});

test('a UUID token of the first versions keeps its accessor and its limits', async (t) => {
  const s = new TokenSource();
  const [ID, Accessor] = ['1', '2'].map((digit) => `${digit}0000000-0000-4000-8000-000000000000`);
  const token = s.token({ id: ID });
  const old = {
    ID,
    Accessor,
    Policies: ['default'],
    Path: 'auth/token/create',
    NumUses: 5,
    ExplicitMaxTTL: 3 * HOUR_NS,
  };
  s.put(`sys/token/id/${s.salted(token)}`, old);
  const { call } = await converted(t, s);
  assert.equal(
    (await call('update', 'auth/token/lookup-accessor', { accessor: Accessor })).at('data.num_uses'),
    5,
  );
  assert.equal(
    (await call('update', 'auth/token/renew', { token, increment: '9h' })).at('auth.lease_duration'),
    7200,
  );
});

test('a token that would lose a restriction stops the restore, and the report has only its accessor', async (t) => {
  const s = new TokenSource();
  s.tenant('team/', 'Team01');
  const tokens = [
    s.token({ accessor: 'inline', inline_policy: 'path "*" { capabilities = ["deny"] }' }),
    s.token({ accessor: 'waiting', internal_meta: { control_group: '{}' } }),
    s.token({ accessor: 'cycle', id: 'its-own-parent', parent: 'its-own-parent' }),
    s.token({ accessor: 'admin.Team01', ...ROOT }, null, '.Team01'),
    s.token({ accessor: 'dead', inline_policy: 'x', num_uses: -1 }),
  ];
  const { blockers, report } = await converted(t, s);
  const exclude = blockers.map((line) => line.slice(0, line.indexOf(':'))).sort();
  assert.deepEqual(exclude, [
    ...['cycle', 'inline', 'waiting'].map((accessor) => `auth/token/accessors/${accessor}`),
    'team/auth/token/accessors/admin.Team01',
  ]);
  assert.ok(!tokens.some((token) => JSON.stringify(report).includes(token)));
  const { site } = await converted(t, s, { exclude });
  assert.deepEqual(await accepted(site, Object.fromEntries(tokens.entries())), []);
});

test('tokens are found in their namespace, and end with an excluded one', async (t) => {
  const s = new TokenSource();
  s.tenant('team/', 'Team01');
  s.tenant('other/', 'Other1');
  const parent = s.token();
  const alive = {
    long: s.long(s.token({ parent }, {}, '.Team01')),
    batch: s.batch({ namespaceId: 'Team01' }),
  };
  const dead = {
    excluded: s.token({ parent }, {}, '.Other1'),
    excludedBatch: s.batch({ namespaceId: 'Other1' }),
    moved: `${s.batch()}.Team01`,
    ofExpired: s.token({ parent: s.token({}, null) }, {}, '.Team01'),
  };
  const { site, call } = await converted(t, s, { exclude: ['other'] });
  assert.deepEqual(await accepted(site, { ...alive, ...dead }), ['long', 'batch']);
  await call('update', 'auth/token/revoke', { token: alive.long });
  assert.deepEqual(await accepted(site, alive), ['batch']);
});

test('two cubbyhole secrets of a token at one path stop the restore', async (t) => {
  const s = new TokenSource();
  s.token({ accessor: 'both', cubbyhole_id: 'folder' });
  s.cubbyhole.put('folder/note', { n: 1 });
  s.tenant('team/', 'Team01').cubbyhole.put('folder/note', { n: 2 });
  assert.match(
    (await converted(t, s)).blockers.join('\n'),
    /^team\/cubbyhole\/both\/note: the token has another secret/,
  );
});
