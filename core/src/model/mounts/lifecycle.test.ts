import assert from 'node:assert/strict';
import { test } from 'node:test';
import { utf8 } from '../../base/bytes.ts';
import { Refusal } from '../../base/refusal.ts';
import { mountWorld } from '../../testing/mount-world.ts';
import type { Json } from '../logical/request.ts';
import { deleteRemovedMounts } from './deletions.ts';
import type { MountInput } from './lifecycle.ts';
import { mountPrefix } from './mount.ts';
import { backendOf, findMount, mountAt } from './table.ts';
import { allMounts } from './testing/mounts.ts';
import type { MountTuning } from './tune.ts';

const HOUR_MS = 3_600_000;

async function refusal(work: Promise<unknown>): Promise<string> {
  try {
    await work;
  } catch (error) {
    if (error instanceof Refusal) return `${error.status} ${error.errors.join('; ')}`;
    throw error;
  }
  return 'no refusal';
}

test('every wrong mount is refused in Vault’s words and changes nothing', async () => {
  const { store, add } = await mountWorld();
  await add('in/use', 'kv');
  const before = store.dump();
  const paths: [string, string][] = [
    ['in/use', '400 path is already in use at in/use/'],
    ['in', '400 path is already in use at in/use/'],
    ['in/use/below', '400 path is already in use at in/use/'],
    ['sys', '400 cannot mount "sys/"'],
    ['auth/x', '400 cannot mount "auth/x/"'],
    ['cubbyhole/x', '400 cannot mount "cubbyhole/x/"'],
    ['identity', '400 cannot mount "identity/"'],
    ['audit/x', '400 cannot mount "audit/x/"'],
    ['', '400 backend path must be specified'],
    ['a//b', "400 path 'a//b/' does not match cleaned path 'a/b/'"],
    ['a/../b', "400 path 'a/../b/' does not match cleaned path 'b/'"],
    ['../b', '400 relative paths not supported'],
    ['.', '400 relative paths not supported'],
    ['a\u0000b', '400 path cannot contain non-printable characters'],
    ['a\u202eb', '400 path cannot contain non-printable characters'],
    ['a\nb', '400 path cannot contain non-printable characters'],
    [' a', '400 path cannot contain trailing whitespace'],
  ];
  const types: [string, Partial<MountInput>, string][] = [
    ['cubbyhole', {}, '400 mount type of "cubbyhole" is not mountable'],
    ['system', {}, '400 mount type of "system" is not mountable'],
    ['', {}, '400 backend type must be specified as a string'],
    [
      'transform',
      {},
      '400 plugin not found in the catalog: transform; not in Holdfast: keep a Vault or OpenBao server for it alongside this one',
    ],
    ['userpass', {}, '400 plugin not found in the catalog: userpass'],
    ['plugin', {}, '400 plugin_name must be provided for plugin backend'],
    ['plugin', { pluginName: 'magic' }, '400 plugin not found in the catalog: magic'],
    ['magic', { options: { version: '2' } }, '400 secrets engine "magic" does not allow setting a version'],
    ['kv', { options: { version: '3' } }, '400 unsupported version 3 of secrets engine "kv"'],
  ];
  const configs: [Json, string][] = [
    [{ default_lease_ttl: 'soon' }, '400 unable to parse default TTL of soon: invalid duration'],
    [{ max_lease_ttl: '-1h' }, '400 unable to parse max TTL of -1h: invalid duration'],
    [
      { default_lease_ttl: '2h', max_lease_ttl: '1h' },
      '400 given default lease TTL greater than given max lease TTL',
    ],
    [{ default_lease_ttl: '25h' }, '400 given default lease TTL greater than system max lease TTL of 86400'],
    [{ listing_visibility: 'all' }, '400 invalid listing_visibility all'],
    [{ force_no_cache: 'yes' }, '400 unable to convert given mount config information'],
    [{ plugin_version: 'v9.9.9' }, '400 cannot select non-builtin version of secrets plugin kv'],
    [{ plugin_version: 'new' }, '400 version "new" is not a valid semantic version: Malformed version'],
  ];
  for (const [path, expected] of paths) assert.equal(await refusal(add(path, 'kv')), expected, path);
  for (const [type, more, expected] of types) assert.equal(await refusal(add('x', type, more)), expected);
  for (const [config, expected] of configs) assert.equal(await refusal(add('x', 'kv', { config })), expected);
  assert.deepEqual(store.dump(), before);
});

test('every wrong auth method is refused in Vault’s words', async () => {
  const { add } = await mountWorld();
  const cases: [string, string, Partial<MountInput>, string][] = [
    ['token', 'userpass', {}, '400 path is already in use at token/'],
    ['x', 'token', {}, '400 token credential backend cannot be instantiated'],
    ['x', 'kv', {}, '400 plugin not found in the catalog: kv'],
    [
      'x',
      'userpass',
      { options: { version: '1' } },
      '400 auth method "userpass" does not allow setting a version',
    ],
    ['x', 'userpass', { config: { token_type: 'paper' } }, "400 invalid value for 'token_type'"],
    [
      'x',
      'userpass',
      { config: { default_lease_ttl: [] } },
      '400 unable to convert given auth config information',
    ],
    ['', 'userpass', {}, '400 backend path must be specified'],
  ];
  for (const [path, type, more, expected] of cases) {
    assert.equal(await refusal(add(path, type, { table: 'auth', ...more })), expected, `${path} ${type}`);
  }
});

test('aliases of kv become kv with a version', async () => {
  const { add } = await mountWorld();
  assert.deepEqual((await add('one', 'kv-v1')).options, { version: '1' });
  assert.deepEqual((await add('two', 'kv-v2')).options, { version: '2' });
  assert.equal((await add('plain', 'kv')).options, null);
  const generic = await add('old', 'generic');
  assert.deepEqual([generic.type, generic.typeAlias], ['kv', 'generic']);
  assert.equal(backendOf(generic), 'kv-v1');
  assert.equal(backendOf(await add('named', 'plugin', { config: { plugin_name: 'kv' } })), 'kv-v1');
});

test('lists in config may be texts with commas', async () => {
  const { add } = await mountWorld();
  const mount = await add('x', 'kv', {
    config: { audit_non_hmac_request_keys: 'a, b', passthrough_request_headers: ['X-One'] },
  });
  assert.deepEqual(mount.config.auditNonHmacRequestKeys, ['a', 'b']);
  assert.deepEqual(mount.config.passthroughRequestHeaders, ['X-One']);
});

test('unmounting revokes leases and deletes the bytes of the mount and nothing else', async () => {
  const { store, add, remove, revoked } = await mountWorld();
  const doomed = await add('doomed', 'kv');
  const kept = await add('kept', 'kv');
  await store.transact(async (tx) => {
    for (let i = 0; i < 1234; i++) tx.put(`${mountPrefix(doomed)}v1/${i}`, utf8('x'));
    tx.put(`${mountPrefix(kept)}v1/a`, utf8('x'));
  });
  await remove('doomed');
  assert.deepEqual(revoked, ['doomed/']);
  assert.equal(await store.read((tx) => findMount(tx, 'doomed/a')), undefined);
  await deleteRemovedMounts(store);
  assert.deepEqual(
    store.dump().filter((key) => key.includes('/logical/') || key.includes('deletions')),
    [`${mountPrefix(kept)}v1/a`],
  );
});

test('a remounted path neither gets its old data back nor loses its new data', async () => {
  const { store, add, remove } = await mountWorld();
  const old = await add('a', 'kv');
  await store.transact(async (tx) => tx.put(`${mountPrefix(old)}v1/x`, utf8('old')));
  await remove('a');
  const fresh = await add('a', 'kv');
  await store.transact(async (tx) => tx.put(`${mountPrefix(fresh)}v1/y`, utf8('new')));
  await deleteRemovedMounts(store);
  assert.deepEqual(
    store.dump().filter((key) => key.includes('/logical/')),
    [`${mountPrefix(fresh)}v1/y`],
  );
});

test('an interrupted deletion resumes where it stopped', async () => {
  const { store, add, remove } = await mountWorld();
  const doomed = await add('doomed', 'kv', { local: true });
  assert.ok(mountPrefix(doomed).startsWith('local/'));
  await store.transact(async (tx) => {
    for (let i = 0; i < 700; i++) tx.put(`${mountPrefix(doomed)}${i}`, utf8('x'));
  });
  await remove('doomed');
  const controller = new AbortController();
  let steps = 0;
  const stopping = {
    read: store.read,
    transact: async (work: Parameters<typeof store.transact>[0]) => {
      steps += 1;
      controller.abort();
      return store.transact(work);
    },
  } as typeof store;
  await deleteRemovedMounts(stopping, controller.signal);
  assert.equal(steps, 1);
  assert.equal(store.dump().filter((key) => key.startsWith(mountPrefix(doomed))).length, 200);
  await deleteRemovedMounts(store);
  assert.equal(store.dump().filter((key) => key.startsWith(mountPrefix(doomed))).length, 0);
});

test('unmounting a missing path succeeds, and unmounting a protected one fails', async () => {
  const { remove, revoked } = await mountWorld();
  await remove('nothing');
  assert.equal(await refusal(remove('sys')), '400 cannot unmount "sys/"');
  assert.equal(await refusal(remove('cubbyhole/')), '400 cannot unmount "cubbyhole/"');
  assert.equal(await refusal(remove('token', 'auth')), '400 token credential backend cannot be disabled');
  await remove('userpass', 'auth');
  assert.deepEqual(revoked, []);
});

test('a moved mount keeps its data, its uuid and its accessor', async () => {
  const { store, add, move, revoked } = await mountWorld();
  const mount = await add('old/place', 'kv');
  await store.transact(async (tx) => tx.put(`${mountPrefix(mount)}v1/x`, utf8('x')));
  const moved = await move('old/place/', 'new');
  assert.equal(moved.path, 'new/');
  assert.equal(mountPrefix(moved), mountPrefix(mount));
  assert.equal(moved.accessor, mount.accessor);
  assert.deepEqual(revoked, ['old/place/']);
  assert.equal(await store.read((tx) => findMount(tx, 'old/place/x')), undefined);
  assert.equal((await store.read((tx) => findMount(tx, 'new/x')))?.mount.uuid, mount.uuid);
  assert.ok(store.dump().includes(`${mountPrefix(moved)}v1/x`));
});

test('every wrong move is refused in Vault’s words', async () => {
  const { add, move } = await mountWorld();
  await add('a', 'kv');
  await add('b', 'kv');
  await add('people', 'userpass', { table: 'auth' });
  const cases: [string, string, string][] = [
    ['', 'b', "400 both 'from' and 'to' path must be specified as a string"],
    ['a', '', "400 both 'from' and 'to' path must be specified as a string"],
    [' a', 'c', "400 'from' path cannot contain trailing whitespace"],
    ['a', 'c ', "400 'to' path cannot contain trailing whitespace"],
    ['a', 'b', '400 path already in use at "b/"'],
    ['a', 'b/c', '400 path already in use at "b/"'],
    ['a', 'a/b', '400 path already in use at "a/"'],
    ['none', 'c', '400 no matching mount at "none/"'],
    ['sys', 'c', '400 cannot remount "sys/"'],
    ['a', 'sys/c', '400 cannot remount to destination sys/c/'],
    ['a', 'auth/c', '400 cannot remount to destination auth/c/'],
    ['auth/people', 'c', '400 cannot remount auth mount to non-auth mount "c/"'],
    ['auth/token', 'auth/c', '400 cannot remount "auth/token/"'],
    ['auth/people', 'auth/token/c', '400 cannot remount to destination "auth/token/c/"'],
    ['auth/people', 'auth/people', '400 path already in use at "auth/people/"'],
    ['auth/people', 'auth/', '400 invalid destination mount path "auth/"'],
    ['a', 'c//d', "400 invalid destination mount: path 'c//d/' does not match cleaned path 'c/d/'"],
  ];
  for (const [from, to, expected] of cases)
    assert.equal(await refusal(move(from, to)), expected, `${from} ${to}`);
  assert.equal((await move('auth/people', 'auth/humans')).path, 'humans/');
});

test('tuning changes what is given and leaves the rest', async () => {
  const { add, tune } = await mountWorld();
  await add('a', 'kv', { description: 'first', config: { default_lease_ttl: '1h' } });
  const { mount, warning } = await tune('a/', { maxLeaseTtl: '2h', listingVisibility: 'unauth' });
  assert.equal(warning, undefined);
  assert.equal(mount.description, 'first');
  assert.equal(mount.config.defaultLeaseTtlMs, HOUR_MS);
  assert.equal(mount.config.maxLeaseTtlMs, 2 * HOUR_MS);
  assert.equal(mount.config.listingVisibility, 'unauth');
  const back = await tune('a/', { defaultLeaseTtl: 'system', description: '' });
  assert.equal(back.mount.config.defaultLeaseTtlMs, 0);
  assert.equal(back.mount.description, '');
  assert.equal(back.mount.config.maxLeaseTtlMs, 2 * HOUR_MS);
  assert.equal(back.mount.config.listingVisibility, 'unauth');
});

test('every wrong tuning is refused in Vault’s words and changes nothing', async () => {
  const { store, add, tune } = await mountWorld();
  await add('one', 'kv-v1');
  await add('two', 'kv-v2');
  await add('people', 'userpass', { table: 'auth' });
  const cases: [string, MountTuning, string][] = [
    ['none/', { description: 'x' }, '400 tune of path "none/" failed: no mount entry found'],
    ['sys/', { description: 'x' }, '400 cannot tune parameter description of sys/'],
    ['cubbyhole/', { maxLeaseTtl: '1h' }, '400 cannot tune parameter max_lease_ttl of cubbyhole/'],
    [
      'one/',
      { defaultLeaseTtl: '2h', maxLeaseTtl: '1h' },
      '400 backend max lease TTL of 3600 would be less than backend default lease TTL of 7200',
    ],
    ['one/', { defaultLeaseTtl: 'soon' }, '400 time: invalid duration "soon"'],
    ['one/', { maxLeaseTtl: '-1h' }, '400 time: invalid duration "-1h"'],
    ['one/', { options: { version: '' } }, '400 invalid version provided: 0'],
    ['one/', { listingVisibility: 'x' }, '400 invalid listing_visibility x'],
    ['one/', { tokenType: 'batch' }, "400 'token_type' can only be modified on auth mounts"],
    [
      'auth/token/',
      { tokenType: 'batch' },
      "400 'token_type' cannot be set for 'token' or 'ns_token' auth mounts",
    ],
    ['auth/people/', { tokenType: 'x' }, "400 invalid value for 'token_type'"],
    ['one/', { options: { version: '3' } }, '400 invalid version provided: 3'],
    ['two/', { options: { version: '1' } }, '400 cannot downgrade mount from version 2'],
    [
      'one/',
      { options: { version: 'x' } },
      '400 unable to parse options: strconv.ParseInt: parsing "x": invalid syntax',
    ],
    ['one/', { pluginVersion: 'v9.9.9' }, '400 plugin "kv", version "v9.9.9" not found in the catalog'],
  ];
  const rows = () => store.read((tx) => allMounts(tx, 'mounts'));
  const before = await rows();
  for (const [path, tuning, expected] of cases)
    assert.equal(await refusal(tune(path, tuning)), expected, path);
  assert.deepEqual(await rows(), before);
});

test('an option is set, changed, and removed by an empty string', async () => {
  const { add, tune } = await mountWorld();
  await add('a', 'kv', { options: { version: '1', x: '1', y: '2' } });
  const options = async (given: Record<string, string>) =>
    (await tune('a/', { options: given })).mount.options;
  assert.deepEqual(await options({}), { version: '1', x: '1', y: '2' });
  assert.deepEqual(await options({ y: '3', z: '4' }), { version: '1', x: '1', y: '3', z: '4' });
  assert.deepEqual(await options({ x: '', z: '' }), { version: '1', y: '3' });
  const upgraded = await tune('a/', { options: { version: '2' } });
  assert.deepEqual(upgraded.mount.options, { version: '2', y: '3' });
  assert.ok(upgraded.warning);
  const again = await tune('a/', { options: { version: '2' } });
  assert.equal(again.warning, undefined);
  assert.equal(again.mount.versionedSince, upgraded.mount.versionedSince);
});

test('a kv mount without a version is version 1', async () => {
  const { add, tune } = await mountWorld();
  await add('a', 'kv');
  const { mount, warning } = await tune('a/', { options: { version: '2' } });
  assert.deepEqual(mount.options, { version: '2' });
  assert.match(warning ?? '', /^Upgrading mount from version 0 to version 2/);
});

test('a mount keeps what a tune or a move does not name', async () => {
  const { add, tune, move } = await mountWorld();
  const lists = {
    audit_non_hmac_request_keys: 'a',
    audit_non_hmac_response_keys: 'b',
    passthrough_request_headers: 'c',
    allowed_response_headers: 'd',
  };
  const config = { ...lists, force_no_cache: true, max_lease_ttl: '2h', token_type: 'batch' };
  const made = await add('people', 'userpass', {
    table: 'auth',
    local: true,
    sealWrap: true,
    externalEntropyAccess: true,
    description: 'first',
    config,
  });
  assert.equal(made.config.tokenType, 'batch');
  const tuned = (await tune('auth/people/', { description: 'second' })).mount;
  assert.deepEqual(tuned, { ...made, description: 'second' });
  assert.deepEqual(await move('auth/people', 'auth/humans'), { ...tuned, path: 'humans/' });
  const tuning = {
    auditNonHmacRequestKeys: ['e'],
    auditNonHmacResponseKeys: ['f'],
    passthroughRequestHeaders: ['g'],
    allowedResponseHeaders: ['h'],
    tokenType: 'service',
    listingVisibility: 'hidden',
  };
  assert.deepEqual((await tune('auth/humans/', tuning)).mount.config, { ...tuned.config, ...tuning });
});

test('a move ends the leases below the old path', async () => {
  const { add, move, revoked } = await mountWorld();
  await add('a', 'kv');
  await add('people', 'userpass', { table: 'auth' });
  await move('a', 'team/b');
  await move('/auth/people/', 'auth/humans');
  assert.deepEqual(revoked, ['a/', 'auth/people/']);
});

test('a mount path is limited to half the maximum request path length', async () => {
  const { add } = await mountWorld();
  const longest = 'p'.repeat(2047);
  assert.equal((await add(longest, 'kv')).path, `${longest}/`);
  assert.equal(await refusal(add('q'.repeat(2048), 'kv')), '400 path is too long');
  assert.equal(await refusal(add('ä'.repeat(1024), 'kv')), '400 path is too long');
});

test('mount config accepts only strings, numbers and lists', async () => {
  const { add } = await mountWorld();
  const { config } = await add('a', 'kv', {
    config: { default_lease_ttl: 3600, max_lease_ttl: 'system', passthrough_request_headers: ['x', 'y'] },
  });
  assert.deepEqual(
    [config.defaultLeaseTtlMs, config.maxLeaseTtlMs, config.passthroughRequestHeaders],
    [HOUR_MS, 0, ['x', 'y']],
  );
  for (const [table, what] of [
    ['mounts', 'mount'],
    ['auth', 'auth'],
  ] as const) {
    for (const wrong of [
      { default_lease_ttl: {} },
      { default_lease_ttl: true },
      { audit_non_hmac_request_keys: 5 },
      { audit_non_hmac_request_keys: [5] },
      { force_no_cache: 'yes' },
    ]) {
      assert.equal(
        await refusal(add('b', table === 'auth' ? 'userpass' : 'kv', { table, config: wrong })),
        `400 unable to convert given ${what} config information`,
        JSON.stringify(wrong),
      );
    }
  }
});

test('audit keys may be tuned on every mount', async () => {
  const { tune } = await mountWorld();
  const { mount } = await tune('sys/', { auditNonHmacRequestKeys: ['token'] });
  assert.deepEqual(mount.config.auditNonHmacRequestKeys, ['token']);
});

test('a kv mount is upgraded to versioning once, with Vault’s warning', async () => {
  const { store, env, add, tune } = await mountWorld();
  await add('a', 'kv-v1');
  const first = await tune('a/', { options: { version: '2' } });
  assert.equal(
    first.warning,
    'Upgrading mount from version 1 to version 2. This mount will be unavailable for a brief period and will resume service shortly.',
  );
  assert.equal(backendOf(first.mount), 'kv-v2');
  assert.equal(first.mount.versionedSince, env.clock.now());
  await env.clock.advance(1000);
  const again = await tune('a/', { options: { version: '2' } });
  assert.equal(again.warning, undefined);
  const stored = await store.read((tx) => mountAt(tx, 'mounts', 'a/'));
  assert.equal(stored?.versionedSince, first.mount.versionedSince);
});
