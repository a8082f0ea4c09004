import assert from 'node:assert/strict';
import { test } from 'node:test';
import { patternText } from '../../api/granted-names.ts';
import { destinationOf, missingCapabilityText, version1Rules } from '../secrets/granted-paths.ts';
import { parseMount } from '../secrets/mounts.ts';
import { engineItems, grantedItems } from './granted-items.ts';
import { expandedPaths } from './use-granted.ts';

type ByPath = Readonly<Record<string, string>>;

/** Returns the ACL of rules as a policy writes them. */
function aclOf(rules: ByPath) {
  const acl: Record<'exact_paths' | 'glob_paths', Record<string, unknown>> = {
    exact_paths: {},
    glob_paths: {},
  };
  for (const [path, names] of Object.entries(rules)) {
    const key = path.includes('+') ? path : path.replace(/\*$/, '');
    acl[/[+*]/.test(path) ? 'glob_paths' : 'exact_paths'][key] = { capabilities: names.split(' ') };
  }
  return acl;
}

/** What the overview shows of a mount at `m/`. */
function shown(type: string, rules: ByPath): readonly string[] {
  const mount = parseMount('m/', type === 'kv-v2' ? { type: 'kv', options: { version: '2' } } : { type });
  return grantedItems(aclOf(rules), mount).map(
    ({ name, access }) => `m/${patternText(name)}: ${access.join(', ')}`,
  );
}

test('a folder shows once, without the folders that only lead to it', () => {
  assert.deepEqual(
    shown('kv-v2', {
      'm/data/a/b/*': 'read',
      'm/metadata/a/b/*': 'list',
      'm/metadata/': 'list',
      'm/metadata/c': 'list',
    }),
    ['m/a/b/: Read', 'm/c/: List'],
  );
  assert.deepEqual(shown('kv', { 'm/a/*': 'read list', 'm/a': 'list', 'm/b': 'read update list' }), [
    'm/a/: Read',
    'm/b: Read and write',
  ]);
});

test('wildcards may stand for the mount, for data/ and for a part of a name', () => {
  assert.deepEqual(
    shown('kv-v2', {
      '+/data/a/*': 'read',
      'm/+/b/+': 'create',
      'm/data/c-*': 'read',
      'm/data/d/+/e': 'read',
    }),
    ['m/a/: Read', 'm/b/: Write', 'm/c-*: Read', 'm/d/+/e: Read'],
  );
  assert.deepEqual(shown('kv-v2', { '*': 'read' }), ['m/: Read']);
});

test('a rule that is overridden, or written for the other version of KV, shows nothing', () => {
  assert.deepEqual(
    shown('kv-v2', { 'm/+/a/*': 'read', 'm/data/*': 'deny', 'm/metadata/*': 'deny', 'm/data/b': 'read' }),
    ['m/b: Read'],
  );
  assert.deepEqual(shown('kv-v2', { 'm/team/*': 'read list' }), []);
});

test('a role shows with what its capabilities allow', () => {
  assert.deepEqual(
    shown('transit', { 'm/encrypt/+': 'update', 'm/decrypt/a': 'update', 'm/sign/a': 'read' }),
    ['m/+: Encrypt', 'm/a: Encrypt, Decrypt'],
  );
  assert.deepEqual(
    shown('ldap', {
      'm/library/a/check-out': 'update',
      'm/library/a/check-in': 'update',
      'm/library/b/*': 'update',
    }),
    ['m/a: Check out', 'm/b: Check out'],
  );
});

test('a role or key shows when the path names an issuer, an algorithm or the kind of data key', () => {
  assert.deepEqual(
    shown('pki', {
      'm/issuer/default/issue/a': 'update',
      'm/issuer/+/sign/b': 'update',
      'm/issuer/c': 'update',
    }),
    ['m/a: Issue certificates', 'm/b: Sign CSRs'],
  );
  assert.deepEqual(
    shown('transit', {
      'm/sign/a/sha2-256': 'update',
      'm/hmac/b/*': 'update',
      'm/datakey/wrapped/c': 'update',
    }),
    ['m/a: Sign', 'm/b: HMAC', 'm/c: Data key'],
  );
});

test('metadata alone shows its folder, and any other rule its engine', () => {
  assert.deepEqual(shown('kv-v2', { 'm/metadata/team/*': 'read' }), ['m/team/: Read metadata']);
  const places = (rules: ByPath) =>
    engineItems(aclOf(rules), parseMount('m/', { type: 'transit' })).map(({ to }) => to);
  assert.deepEqual(places({ 'm/keys/a': 'read' }), ['/secrets/transit/m']);
  assert.deepEqual(places({ 'other/keys/a': 'read' }), []);
});

test('an auth method shows its own roles and users, not those of the engine of its type', () => {
  const acl = aclOf({
    'auth/m/role/ci/secret-id': 'update',
    'auth/m/users/bob/password': 'update',
    'auth/m/creds/a': 'read',
    'auth/token/create/ci': 'update',
  });
  assert.deepEqual(
    ['approle', 'userpass', 'aws', 'token'].map((type) =>
      grantedItems(acl, parseMount('auth/m/', { type })).map(({ to }) => to),
    ),
    [['/auth/mount/m/role/edit/ci'], ['/auth/mount/m/users/edit/bob'], [], ['/tokens/create?role=ci']],
  );
});

const NESTED = parseMount('eu/kv/', { type: 'kv' });
const FOLDERS: ByPath = {
  '': 'apps/ team-a/ team-b/ team-notes teams/',
  'apps/': 'bank/ mail/ readme shop/',
  'apps/bank/': 'dev/',
  'apps/bank/dev/': 'db',
  'apps/mail/': 'config',
  'apps/shop/': 'dev/',
  'apps/shop/dev/': 'db',
  'team-a/': 'db',
  'team-b/': 'db',
};

const nestedAcl = (rules: ByPath) =>
  aclOf(Object.fromEntries(Object.entries(rules).map(([path, names]) => [NESTED.path + path, names])));

for (const [name, rules, expected] of [
  [
    'a + becomes the folders that exist and are not denied',
    { apps: 'list', 'apps/+/dev/*': 'read list', 'apps/bank/*': 'deny' },
    ['apps/shop/dev/: Read'],
  ],
  [
    'an empty folder shows to a token that can fill it',
    { apps: 'list', 'apps/+/dev/*': 'create list', 'apps/bank/dev/*': 'read' },
    ['apps/bank/dev/: Read', 'apps/mail/dev/: Write', 'apps/shop/dev/: Write'],
  ],
  [
    'a + before the name of a secret becomes the secrets that exist',
    { '*': 'list', 'apps/+/config': 'read' },
    ['apps/mail/config: Read'],
  ],
  [
    'a prefix becomes folders and secrets',
    { '': 'list', 'team-*': 'read list', 'team-b/*': 'deny' },
    ['team-a/: Read', 'team-notes: Read'],
  ],
  [
    'wildcards are filled as far as the token may list',
    { apps: 'list', 'apps/shop': 'list', 'apps/+/+/db': 'read', 'apps/mail/*': 'deny' },
    ['apps/bank/+/db: Read', 'apps/shop/dev/db: Read', 'apps/shop/: List'],
  ],
  [
    'a pattern stays when its parent cannot be listed',
    { 'apps/+/dev/*': 'read list' },
    ['apps/+/dev/: Read'],
  ],
  ['a pattern stays when nothing matches it', { '': 'list', 'new-*': 'create' }, ['new-*: Write']],
] as const) {
  test(name, async () => {
    const paths = await expandedPaths(
      nestedAcl(rules),
      NESTED,
      async (path) => FOLDERS[path.slice(NESTED.path.length)]?.split(' ') ?? [],
    );
    assert.deepEqual(
      paths.map(({ path, access }) => `${patternText(path)}: ${access}`),
      expected,
    );
  });
}

test('a name for a + leads to the rest of the pattern, unless there is a choice', () => {
  const acl = nestedAcl({ 'apps/+/dev/*': 'read', 'apps/bank/prod/*': 'read' });
  assert.equal(destinationOf(acl, NESTED, 'apps/shop/'), 'apps/shop/dev/');
  assert.equal(destinationOf(acl, NESTED, 'apps/bank/'), 'apps/bank/');
});

const KV_2 = { path: 'm/', version: 2 } as const;

test('a refusal names the capability, the path and where the token has it', () => {
  const acl = aclOf({ 'm/data/a/*': 'create read', 'm/data/a/x/*': 'deny', 'm/data/b': 'read' });
  assert.deepEqual(
    ['a/db', 'c/db', 'a/x/db'].map((path) => missingCapabilityText(acl, KV_2, path, 'create')),
    [
      undefined,
      'Your token lacks the capability "create" on m/data/c/db. You can create secrets at m/a/.',
      'Your token lacks the capability "create" on m/data/a/x/db.',
    ],
  );
});

test('rules for version 1 are recognized on an engine of version 2', () => {
  const paths = ['m/team/*', 'm/app-*', 'm/data/a/*', 'm/+/b', 'm/meta*', 'm/config'];
  const acl = aclOf(Object.fromEntries(paths.map((path) => [path, 'read'])));
  assert.deepEqual(version1Rules(acl, KV_2), ['app-*', 'team/*']);
  assert.deepEqual(version1Rules(acl, { ...KV_2, version: 1 }), []);
});
