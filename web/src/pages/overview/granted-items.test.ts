import assert from 'node:assert/strict';
import { test } from 'node:test';
import { patternText } from '../../api/granted-names.ts';
import { parseMount } from '../secrets/mounts.ts';
import { grantedItems } from './granted-items.ts';

/** What the overview shows of a mount at `m/`, for rules as a policy writes them. */
function shown(type: string, rules: Readonly<Record<string, string>>): readonly string[] {
  const acl: Record<'exact_paths' | 'glob_paths', Record<string, unknown>> = {
    exact_paths: {},
    glob_paths: {},
  };
  for (const [path, names] of Object.entries(rules)) {
    const key = path.includes('+') ? path : path.replace(/\*$/, '');
    acl[/[+*]/.test(path) ? 'glob_paths' : 'exact_paths'][key] = { capabilities: names.split(' ') };
  }
  const mount = parseMount('m/', type === 'kv-v2' ? { type: 'kv', options: { version: '2' } } : { type });
  return grantedItems(acl, mount).map(({ name, access }) => `m/${patternText(name)}: ${access.join(', ')}`);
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
  assert.deepEqual(shown('kv-v2', { 'm/+/a/*': 'read', 'm/data/*': 'deny', 'm/data/b': 'read' }), [
    'm/b: Read',
  ]);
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
