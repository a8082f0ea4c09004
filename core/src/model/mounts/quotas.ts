/**
 * The rate limits and lease count quotas of sys/quotas. Each namespace stores its own, about itself and its descendants. They
 * move with their mounts, and are deleted with their mounts and namespaces.
 *
 * A quota is at `shared/core/quotas/<type>/<name>` in its owner's view. QuotaConfig is at `shared/core/quotas/config` in the
 * root. A performance secondary stores those of its local mounts below `local/core/quotas/`
 * (docs/decisions/0095-local-mounts-and-tenants.md).
 */

import {
  builtinUuidPrefix,
  isWithin,
  type Namespace,
  namespacePath,
  sameNamespace,
} from '../../base/namespace.ts';
import { getJson, putJson } from '../../storage/barrier/json-entry.ts';
import { inNamespace, logicalKey } from '../../storage/barrier/namespace-view.ts';
import { isInSet, isSetReadOnly } from '../../storage/barrier/set-keys.ts';
import type { ReadTx, Tx } from '../../storage/barrier/store.ts';
import { descend, IDS } from '../namespaces/registry.ts';
import { type MountEntry, mountRequestPath } from './mount.ts';
import { MOUNT_TABLES, partMountBy } from './part-search.ts';

/** The requests or leases that a quota applies to. */
export type QuotaScope = {
  /**
   * The path that the quota covers, from the root namespace: '' or a namespace (`team/`), a mount (`secret/`), a path below it
   * (`secret/data/a`), or a prefix below it with a trailing `*`.
   */
  readonly path: string;
  /** The namespace that `path` leads into. Absent for the root namespace. */
  readonly namespace?: Namespace | undefined;
  /** The quota covers the descendants of that namespace too. Absent: only the empty path does. */
  readonly inheritable?: boolean;
  /** Limits the quota to logins with this role. `path` is an auth mount then. */
  readonly role?: string;
  /** The auth mount of `path`, if lease paths below it are matched case-insensitively. */
  readonly caselessIn?: string;
  /** The UUID of the mount of `path`, if that is local. A version that ignores it limits the path on every cluster. */
  readonly localMount?: string;
};

export type Quota = QuotaScope & {
  readonly name: string;
  /** Stored on this cluster only. */
  readonly isLocal?: true;
};

export type Grouping = 'ip' | 'none' | 'entity_then_ip' | 'entity_then_none';

export type RateLimit = Quota & {
  readonly rate: number;
  readonly intervalMs: number;
  /** How long a client that exceeds the rate is blocked. With 0 it is refused only until the interval ends. */
  readonly blockMs: number;
  /** Absent: by client address. */
  readonly groupBy?: Exclude<Grouping, 'ip'>;
  /** The rate for requests without an entity, when the others are grouped by theirs. */
  readonly secondaryRate?: number;
};

export type LeaseQuota = Quota & { readonly maxLeases: number };

export type Quotas = { readonly 'rate-limit': RateLimit; readonly 'lease-count': LeaseQuota };
export type QuotaType = keyof Quotas;

export type QuotaConfig = {
  /** Exempt paths, applied in each namespace. */
  readonly exemptPaths: readonly string[];
  /** Exempt paths, relative to the root namespace. Absent while it is empty. A version that ignores it only counts more requests. */
  readonly absoluteExemptPaths?: readonly string[] | undefined;
  readonly isAudited: boolean;
  readonly hasHeaders: boolean;
};

export const QUOTA_TYPES: readonly QuotaType[] = ['rate-limit', 'lease-count'];

const QUOTAS = 'shared/core/quotas/';
const LOCAL_QUOTAS = 'local/core/quotas/';

export const CONFIG = `${QUOTAS}config`;

const OF_NAMESPACES = `shared/logical/${builtinUuidPrefix('system')}`;
const LOCAL_OF_NAMESPACES = `local/logical/${builtinUuidPrefix('system')}`;

/** Vault's default exemptions: the paths that operators need in an incident, and that monitors poll. */
const DEFAULT: QuotaConfig = {
  exemptPaths: [
    'sys/generate-recovery-token/attempt',
    'sys/generate-recovery-token/update',
    'sys/generate-root/attempt',
    'sys/generate-root/update',
    'sys/health',
    'sys/seal-status',
    'sys/unseal',
  ],
  isAudited: false,
  hasHeaders: false,
};

export async function quotaConfig(tx: ReadTx): Promise<QuotaConfig> {
  return (await getJson<QuotaConfig>(tx, CONFIG)) ?? DEFAULT;
}

export function setQuotaConfig(tx: Tx, config: QuotaConfig): void {
  putJson(tx, CONFIG, config);
}

export function quotaFolder(type: QuotaType, isLocal = false): string {
  return `${isLocal ? LOCAL_QUOTAS : QUOTAS}${type}/`;
}

export function quotaKey(type: QuotaType, { name, isLocal }: Pick<Quota, 'name' | 'isLocal'>): string {
  return quotaFolder(type, isLocal) + name;
}

export function isQuotaKey(key: string, type: QuotaType): boolean {
  const isLocal = key.startsWith(LOCAL_QUOTAS);
  return (isLocal || key.startsWith(QUOTAS)) && key.startsWith(quotaFolder(type, isLocal));
}

/** Sorted. */
export async function quotaNames(tx: ReadTx, type: QuotaType): Promise<readonly string[]> {
  const [local, shared] = [await tx.list(quotaFolder(type, true)), await tx.list(quotaFolder(type))];
  return local.length === 0 ? shared : [...new Set([...local, ...shared])].sort();
}

/**
 * Returns the quota with that name. The primary does not know the names of local quotas, so a local and a shared one may have the
 * same name. The local one then wins.
 */
export async function getQuota<T extends QuotaType>(
  tx: ReadTx,
  type: T,
  name: string,
): Promise<Quotas[T] | undefined> {
  const local = await getJson<Quotas[T]>(tx, quotaKey(type, { name, isLocal: true }));
  return local ?? getJson<Quotas[T]>(tx, quotaKey(type, { name }));
}

/**
 * The quotas that the namespace of `tx` owns, and that apply on this cluster. A local one replaces a shared one with the same
 * target.
 */
export async function listQuotas<T extends QuotaType>(tx: ReadTx, type: T): Promise<readonly Quotas[T][]> {
  const local = await storedQuotas(tx, type, true);
  const quotas = [...local];
  for (const quota of await storedQuotas(tx, type, false)) {
    const isReplaced = local.some((own) => haveSameTarget(own, quota));
    if (!isReplaced && !(await isOfOtherCluster(tx, quota))) quotas.push(quota);
  }
  return quotas;
}

/** Whether both apply to the same target. An owner has at most one quota for each target. */
export function haveSameTarget(a: QuotaScope, b: QuotaScope): boolean {
  return (
    a.path === b.path &&
    sameNamespace(a.namespace, b.namespace) &&
    a.role?.toLowerCase() === b.role?.toLowerCase()
  );
}

/** Whether it limits a local mount that this cluster does not have. */
export async function isOfOtherCluster(tx: ReadTx, { localMount }: Quota): Promise<boolean> {
  if (localMount === undefined || !(await isInSet(tx))) return false;
  for (const table of MOUNT_TABLES) {
    if ((await partMountBy(tx, { table, local: true }, 'uuid', localMount)) !== undefined) return false;
  }
  return true;
}

/**
 * Returns the ID of the non-root namespace that a write to the storage key `key` affects, because it changes that namespace's
 * quotas of `type` or may delete the namespace.
 */
export function namespaceChangedBy(key: string, type: QuotaType): string | undefined {
  if (key.startsWith(IDS)) return key.slice(IDS.length);
  const mayOwn = key.startsWith(OF_NAMESPACES) || key.startsWith(LOCAL_OF_NAMESPACES);
  const owned = mayOwn ? logicalKey(key) : undefined;
  return owned && isQuotaKey(owned.key, type) ? owned.id : undefined;
}

/**
 * Moves or deletes the quotas of a mount that was `moved` or removed. A quota is also deleted if its mount leaves the owner's
 * namespace and its descendants. A performance secondary leaves the shared ones unchanged. For those that it set for a local
 * mount while it was the primary, it moves a copy.
 */
export function quotasFollowMount(tx: Tx, mount: MountEntry, moved?: MountEntry): Promise<void> {
  return moveQuotas(tx, { namespace: mount.namespace, path: mountRequestPath(mount) }, moved);
}

export function deleteQuotasOfNamespace(tx: Tx, namespace: Namespace): Promise<void> {
  return moveQuotas(tx, { namespace, path: namespace.path }, undefined);
}

async function moveQuotas(tx: Tx, from: QuotaScope, moved: MountEntry | undefined): Promise<void> {
  const isSecondary = await isSetReadOnly(tx);
  const [to, namespace] = [moved && mountRequestPath(moved), moved?.namespace];
  for (const owner of [undefined, ...(await descend(tx, undefined, namespacePath(from.namespace))).chain]) {
    const owned = inNamespace(tx, owner);
    for (const type of QUOTA_TYPES) {
      for (const quota of await quotasBelow(owned, type, from, isSecondary)) {
        const key = quotaKey(type, quota);
        if (to === undefined || !isWithin(namespace, owner)) {
          owned.delete(key);
        } else {
          const path = to + quota.path.slice(from.path.length);
          putJson(owned, key, { ...quota, path, namespace, ...(quota.caselessIn && { caselessIn: to }) });
        }
      }
    }
  }
}

/** The quotas below a path, each in the form in which this cluster can store it. */
async function quotasBelow(
  tx: ReadTx,
  type: QuotaType,
  { namespace, path }: QuotaScope,
  isSecondary: boolean,
): Promise<readonly Quota[]> {
  const local = await storedQuotas(tx, type, true);
  // The namespace is compared too: a local mount and a namespace may have the same path, and so may a lost namespace and a new
  // one.
  const isBelow = (quota: Quota) => sameNamespace(quota.namespace, namespace) && quota.path.startsWith(path);
  const found: Quota[] = local.filter(isBelow);
  for (const quota of await storedQuotas(tx, type, false)) {
    if (!isBelow(quota) || (await isOfOtherCluster(tx, quota))) continue;
    const isReplaced = local.some((own) => own.name === quota.name || haveSameTarget(own, quota));
    if (!isSecondary) found.push(quota);
    else if (quota.localMount !== undefined && !isReplaced) found.push({ ...quota, isLocal: true });
  }
  return found;
}

async function storedQuotas<T extends QuotaType>(
  tx: ReadTx,
  type: T,
  isLocal: boolean,
): Promise<readonly Quotas[T][]> {
  const folder = quotaFolder(type, isLocal);
  const quotas: Quotas[T][] = [];
  for (const name of await tx.list(folder)) {
    const quota = await getJson<Quotas[T]>(tx, folder + name);
    if (quota !== undefined) quotas.push(quota);
  }
  return quotas;
}
