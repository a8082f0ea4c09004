import assert from 'node:assert/strict';
import { test } from 'node:test';
import { BACKENDS } from '../../backends/backends.ts';
import { BUILTIN_TYPES } from '../../base/namespace.ts';
import { testEnv } from '../../base/testing/env.ts';
import type { Entry } from '../../model/logical/field-table.ts';
import type { KeyTable } from '../../model/logical/key-table.ts';
import { newRootMount } from '../../model/mounts/builtin.ts';
import { SINGLETON_TYPES } from '../../model/mounts/catalog.ts';
import type { MountEntry } from '../../model/mounts/mount.ts';
import { keyTableOf } from '../../requests/system/storage-keys.ts';
import { decisionsOf, fieldsOf } from '../contract/fields.ts';
import { converterOf } from './converters.ts';
import { exporterOf } from './exporters.ts';

function decidedKeys(entry: MountEntry): readonly string[] {
  const exporter = exporterOf(entry) ?? assert.fail(`${entry.type} has no exporter`);
  return exporter
    .sections({ entry, uuid: '', prefix: '', backendAwareUuid: '', exporter })
    .map(({ keys }) => keys);
}

function undecided(tables: readonly (KeyTable | undefined)[], decided: readonly string[]): readonly string[] {
  const declared = tables.flatMap((table) => table?.families.map(({ keys }) => keys) ?? []);
  return [...new Set(declared)].filter((keys) => !decided.includes(keys));
}

const ADVICE =
  'give each of these storage keys a section in the exporter: export it, or say why it is skipped';

for (const { kind, name: type, keys, delegate } of BACKENDS) {
  const table = kind === 'auth' ? 'auth' : 'mounts';
  // A type that no snapshot of Vault or OpenBao can hold has no converter, and an export reports its mounts as a loss.
  if (SINGLETON_TYPES.has(type) || (converterOf({ table, type }) ?? delegate) === undefined) continue;
  test(`the export has a decision for each storage key of the ${kind} backend ${type}`, () => {
    const entry: MountEntry = { ...newRootMount(testEnv(), 'identity'), table, type };
    const versions = [entry, { ...entry, options: { version: '2' } }];
    assert.deepEqual(undecided([keys], versions.flatMap(decidedKeys)), [], ADVICE);
  });
}

test('the export has a decision for each storage key of the built-in mounts', () => {
  const entries = BUILTIN_TYPES.map((type) => newRootMount(testEnv(), type));
  const tables = entries.map((entry) => keyTableOf(BACKENDS, entry));
  assert.deepEqual(undecided(tables, entries.flatMap(decidedKeys)), [], ADVICE);
});

test('a stored field without a decision fails its item, unless it is not set', () => {
  const stored = (more: object): { readonly ttl: number } => ({ ttl: 5, ...more });
  assert.deepEqual(fieldsOf(stored({ later: [], unset: false }), { ttl: 'TTL' }), { TTL: 5 });
  assert.throws(
    () => fieldsOf(stored({ later: ['10.0.0.0/8'] }), { ttl: 'TTL' }),
    /does not know the stored field later/,
  );
});

test('a row without a name in Vault needs a decision, and fails its item without one', () => {
  const table = { ttlMs: { type: 'duration', vault: 'TTL' }, ranges: { type: 'list' } } as const;
  const entry: Entry<typeof table> = { ttlMs: 5, ranges: ['10.0.0.0/8'] };
  assert.deepEqual(fieldsOf(entry, { ...decisionsOf(table), ranges: 'Ranges' }), {
    TTL: 5e6,
    Ranges: entry.ranges,
  });
  // @ts-expect-error: `ranges` has no decision.
  assert.throws(() => fieldsOf(entry, decisionsOf(table)), /does not know the stored field ranges/);
});
