/** Fails a test whose server writes a storage key that no key table declares. */

import { tokenKeys } from '../../../backends/auth/token/backend.ts';
import { BACKENDS } from '../../../backends/backends.ts';
import { identityKeys } from '../../../backends/engines/identity/storage-keys.ts';
import { type Bytes, EMPTY } from '../../../base/bytes.ts';
import type { Env } from '../../../base/env.ts';
import { Fault } from '../../../base/refusal.ts';
import { familyOf, type KeyTable } from '../../../model/logical/key-table.ts';
import { mountsIn, partOfKey } from '../../../model/mounts/stored-table.ts';
import { logicalKey } from '../../../storage/barrier/namespace-view.ts';
import type { Store } from '../../../storage/barrier/store.ts';
import { keyTableOf, systemKeys } from '../storage-keys.ts';

const KEYS_MAX = 100_000;
const IN_MOUNT = /^\w+\/(?:logical|auth)\/([^/]+)\/(.*)$/s;

/** Learns the type of each mount from the writes to the mount tables. Backends that only tests define are not checked. */
export function declaredKeysOnly(report: (key: string) => void = failTest): NonNullable<Env['checkWrite']> {
  const tables = new Map<string, KeyTable | undefined>();
  /** By UUID. A conversion and a recovery fill a mount before they enter it in the table. */
  const early = new Map<string, Set<string>>();
  const check = (table: KeyTable | undefined, key: string) => {
    if (table !== undefined && familyOf(table, key) === undefined) report(key);
  };
  return (stored, value) => {
    if (stored.startsWith('own/')) return;
    for (const mount of mountsWritten(stored, value)) {
      tables.set(mount.uuid, keyTableOf(BACKENDS, mount));
      for (const key of early.get(mount.uuid) ?? []) check(tables.get(mount.uuid), key);
      early.delete(mount.uuid);
    }
    const key = logicalKey(stored)?.key ?? stored;
    const [, uuid, below = ''] = IN_MOUNT.exec(key) ?? [];
    if (uuid === undefined) check(builtinTableOf(key), key);
    else if (tables.has(uuid)) check(tables.get(uuid), below);
    else early.getOrInsertComputed(uuid, () => new Set()).add(below);
  };
}

/** For data that was not written through the barrier, such as the output of a conversion. */
export function checkStoredKeys(store: Store): Promise<void> {
  const check = declaredKeysOnly();
  return store.read(async (tx) => {
    for (const key of [...(await tx.scan('shared/', KEYS_MAX)), ...(await tx.scan('local/', KEYS_MAX))])
      check(key, (partOfKey(key) === undefined ? undefined : await tx.get(key)) ?? EMPTY);
  });
}

function mountsWritten(key: string, value: Bytes): ReturnType<typeof mountsIn> {
  try {
    return partOfKey(key) === undefined ? [] : mountsIn(key, value);
  } catch (error) {
    // Some tests write a mount table of an unknown format.
    if (error instanceof Fault) return [];
    throw error;
  }
}

/** A background job would log a thrown error and go on, whereas the test runner reports an unhandled rejection. */
function failTest(key: string): void {
  void Promise.reject(
    new Error(`the storage key "${key}" needs a row in the storage-keys.ts of its backend`),
  );
}

/** The table that is responsible for a whole logical key. */
function builtinTableOf(key: string): KeyTable {
  return [identityKeys, tokenKeys].find((table) => familyOf(table, key) !== undefined) ?? systemKeys;
}

/** The key table of each backend. An alias of a type has no routes, and shares the table of that type. */
export const KEY_TABLES: readonly { readonly title: string; readonly keys: KeyTable }[] = [
  ...BACKENDS.filter(({ routes, delegate }) => routes.length > 0 || delegate).map(({ kind, name, keys }) => ({
    title: `${kind === 'auth' ? 'Auth method' : 'Secrets engine'} ${name}`,
    keys,
  })),
  { title: 'System backend', keys: systemKeys },
];
