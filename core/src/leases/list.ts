/** Looking at many leases. */

import { getJson } from '../barrier/json-entry.ts';
import type { ReadTx } from '../barrier/store.ts';
import { type Namespace, namespacePath, sameNamespace } from '../base/namespace.ts';
import { type Pace, UNPACED } from '../base/pace.ts';
import { badRequest } from '../base/refusal.ts';
import { parseMountPrefix } from '../mounts/mount.ts';
import { descend } from '../namespaces/registry.ts';
import { LEASE_PREFIX } from '../tokens/keys.ts';
import type { SecretLease } from './lease.ts';

/** Most leases that counting looks at in one request. */
const COUNT_ROWS_MAX = 10_000;
const PAGE_ROWS = 500;
/** Leases of tokens are never given up. Counting jumps over them, or they would hide the secrets behind them. */
const OF_LOGINS = `${LEASE_PREFIX}auth/`;

/** The stored form of a lease ID or prefix that a client gave. Refusal 400 when it leads into a child namespace. */
export async function storedLeasePath(tx: ReadTx, given: string): Promise<string> {
  const [child] = (await descend(tx, tx.namespace, `${given}/`)).chain;
  if (child !== undefined)
    throw badRequest(`these leases belong to the namespace "${child.path}": send the request there`);
  return namespacePath(tx.namespace) + given;
}

/** Names below a lease ID prefix that a client gave, folders with a trailing slash. */
export async function listLeases(tx: ReadTx, prefix: string): Promise<readonly string[]> {
  const folder = prefix === '' || prefix.endsWith('/') ? prefix : `${prefix}/`;
  const names = await tx.list(LEASE_PREFIX + (await storedLeasePath(tx, folder)));
  if (folder !== '') return names;
  const own: string[] = [];
  for (const name of names) if ((await descend(tx, tx.namespace, name)).chain.length === 0) own.push(name);
  return own;
}

/** Leases of the namespace whose engine could not revoke them, at most `limit`. Its own come before those of descendants. */
export async function irrevocableLeases(
  tx: ReadTx,
  limit: number,
  withDescendants = false,
  pace: Pace = UNPACED,
): Promise<readonly SecretLease[]> {
  const found: SecretLease[] = [];
  let seen = 0;
  for await (const key of secretLeaseKeys(tx, tx.namespace, withDescendants, pace)) {
    const lease = await getJson<SecretLease>(tx, key);
    if (lease?.kind === 'secret' && lease.irrevocable) {
      if (withDescendants || sameNamespace(lease.namespace, tx.namespace)) found.push(lease);
    }
    if (found.length === limit || ++seen === COUNT_ROWS_MAX) break;
    await pace();
  }
  return found;
}

/** The keys in every folder but `auth/`. The folder of a deleted child counts as that of a mount. */
async function* secretLeaseKeys(
  tx: ReadTx,
  namespace: Namespace | undefined,
  withDescendants: boolean,
  pace: Pace,
): AsyncGenerator<string> {
  const prefix = LEASE_PREFIX + namespacePath(namespace);
  const children: Namespace[] = [];
  for (const folder of await tx.list(prefix)) {
    const [child] = (await descend(tx, namespace, folder)).chain;
    if (child !== undefined) children.push(child);
    else if (folder !== 'auth/') yield* keysBelow(tx, prefix + folder);
    await pace();
  }
  for (const child of withDescendants ? children : []) yield* secretLeaseKeys(tx, child, true, pace);
}

async function* keysBelow(tx: ReadTx, prefix: string): AsyncGenerator<string> {
  let after: string | undefined;
  do {
    const keys = await tx.scan(prefix, PAGE_ROWS, after);
    yield* keys;
    after = keys[PAGE_ROWS - 1];
  } while (after !== undefined);
}

/** The secrets that are made, among the first `limit` leases below a prefix or with this very id. */
export async function secretsBelow(
  tx: ReadTx,
  prefix: string,
  limit: number,
): Promise<readonly SecretLease[]> {
  const folder = LEASE_PREFIX + (prefix.endsWith('/') ? prefix : `${prefix}/`);
  if (folder.startsWith(OF_LOGINS)) return [];
  const found: SecretLease[] = [];
  for (const key of [folder.slice(0, -1), ...(await tx.scan(folder, limit))]) {
    const lease = await getJson<SecretLease>(tx, key);
    if (lease?.kind === 'secret' && !lease.unconfirmed) found.push(lease);
  }
  return found;
}

/** Most leases that are looked at for what a removed mount still has to revoke. */
const LEASES_LOOKED_AT_MAX = 1000;

/** Whether an engine still needs the storage of a removed mount, to revoke secrets that it made at `path`. */
export async function needsStorage(tx: ReadTx, storage: string, path: string): Promise<boolean> {
  return (await leaseOfStorage(tx, storage, path)) !== undefined;
}

/** One of the leases at `path` whose mount has `storage`, as its shared or its local prefix. */
export async function leaseOfStorage(
  tx: ReadTx,
  storage: string,
  path: string,
): Promise<SecretLease | undefined> {
  const { uuid } = parseMountPrefix(storage);
  for (const key of await tx.scan(LEASE_PREFIX + path, LEASES_LOOKED_AT_MAX)) {
    const lease = await getJson<SecretLease>(tx, key);
    if (lease?.kind === 'secret' && parseMountPrefix(lease.storage).uuid === uuid) return lease;
  }
  return undefined;
}
