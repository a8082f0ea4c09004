/**
 * The list of retained data on a cluster with performance replication. Local data can belong to a shared object, its parent, such
 * as a namespace or an auth mount. If the parent is absent and has no tombstone (a record of its deletion), it may have been lost
 * rather than deleted. The data then stays where it is, inaccessible, and is served again when the parent returns. Each cleanup
 * job lists what it retains, and deletes what an operator has discarded.
 */
import type { RetainedKind } from '@holdfast/api/performance-status';
import type { Env } from '../../base/env.ts';
import { namespaceId } from '../../base/namespace.ts';
import { getJson, putJson } from '../../storage/barrier/json-entry.ts';
import type { ReadTx, Tx } from '../../storage/barrier/store.ts';
import { type MountEntry, mountRequestPath } from './mount.ts';

export type Retainable = {
  readonly kind: RetainedKind;
  /** The UUID of the mount that has the data. */
  readonly uuid: string;
  /** The path from the root namespace. */
  readonly path: string;
  /** Empty when it is unknown. */
  readonly namespaceId: string;
};

export type Retained = Retainable & {
  /** ms since 1970. */
  readonly since: number;
  readonly isDiscarded?: true;
};

type Name = Pick<Retainable, 'kind' | 'uuid'>;

export const RETAINED = 'local/core/retained/';

export function retainableOf(kind: RetainedKind, mount: MountEntry): Retainable {
  return { kind, uuid: mount.uuid, path: mountRequestPath(mount), namespaceId: namespaceId(mount.namespace) };
}

export function retainedId({ kind, uuid }: Name): string {
  return `${kind}-${uuid}`;
}

export function findRetained(tx: ReadTx, id: string): Promise<Retained | undefined> {
  return getJson<Retained>(tx, RETAINED + id);
}

/** Sorted by ID. */
export async function listRetained(tx: ReadTx, limit: number, after = ''): Promise<readonly Retained[]> {
  const ids = await tx.list(RETAINED, { limit, after });
  return (await Promise.all(ids.map((id) => findRetained(tx, id)))).flatMap((item) => item ?? []);
}

/** Adds an item to the list, or updates its path, and logs a warning. */
export async function retain(tx: Tx, env: Pick<Env, 'clock' | 'log'>, item: Retainable): Promise<void> {
  const id = retainedId(item);
  const listed = await findRetained(tx, id);
  if (listed?.path === item.path) return;
  putJson(tx, RETAINED + id, { since: env.clock.now(), ...listed, ...item } satisfies Retained);
  tx.afterCommit(() =>
    env.log
      .named('replication')
      .write(
        'warn',
        'retaining local data whose parent is absent; see sys/replication/performance/retained',
        { id, path: item.path },
      ),
  );
}

/** Removes an item from the list, because its parent is back or its data is deleted. */
export async function unlistRetained(tx: Tx, name: Name): Promise<void> {
  if (await findRetained(tx, retainedId(name))) tx.delete(RETAINED + retainedId(name));
}

/** Removes the items of a mount that is being removed, since no job visits it any more. */
export async function unlistRetainedIn(tx: Tx, uuid: string): Promise<void> {
  if (tx.isOutsideSet) return;
  for (const kind of ['local-mount', 'aliases', 'secret-ids'] as const)
    await unlistRetained(tx, { kind, uuid });
}

/** Marks an item for deletion. This has no effect if the parent returns before the job has run. */
export function discardRetained(tx: Tx, item: Retained): void {
  putJson(tx, RETAINED + retainedId(item), { ...item, isDiscarded: true } satisfies Retained);
}

/** Whether an operator has marked the item for deletion. */
export async function isDiscarded(tx: ReadTx, name: Name): Promise<boolean> {
  return (await findRetained(tx, retainedId(name)))?.isDiscarded === true;
}
