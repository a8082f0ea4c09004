/**
 * The rate limits and lease count quotas of sys/quotas. Each namespace stores its own, about itself and its descendants. They move
 * with their mounts, and go with their mounts and namespaces.
 *
 * A quota is at `shared/core/quotas/<type>/<name>` in its owner's view. QuotaConfig is at `shared/core/quotas/config` in the root.
 */
import { getJson, putJson } from '../barrier/json-entry.ts';
import { inNamespace, logicalKey } from '../barrier/namespace-view.ts';
import { isSetReadOnly } from '../barrier/set-keys.ts';
import type { ReadTx, Tx } from '../barrier/store.ts';
import { builtinUuid, isWithin, type Namespace } from '../base/namespace.ts';
import { descend, IDS } from '../namespaces/registry.ts';

/** What a quota is about. */
export type QuotaScope = {
  /**
   * From the root namespace: '' or a namespace (`team/`), a mount (`secret/`), a path below it (`secret/data/a`), or a prefix
   * below it with a trailing `*`.
   */
  readonly path: string;
  /** The one that `path` leads into. Absent for the root namespace. */
  readonly namespace?: Namespace | undefined;
  /** It covers the descendants of that namespace too. Absent: only the empty path does. */
  readonly inheritable?: boolean;
  /** Only logins with this role. `path` is an auth mount then. */
  readonly role?: string;
  /** The auth mount of `path`, below which a lease's path may be in any case. */
  readonly caselessIn?: string;
};

export type Quota = QuotaScope & { readonly name: string };

export type Grouping = 'ip' | 'none' | 'entity_then_ip' | 'entity_then_none';

export type RateLimit = Quota & {
  readonly rate: number;
  readonly intervalMs: number;
  /** 0 refuses a client until the interval ends. */
  readonly blockMs: number;
  /** Absent: by client address. */
  readonly groupBy?: Exclude<Grouping, 'ip'>;
  /** For requests without an entity, when the others are grouped by theirs. */
  readonly secondaryRate?: number;
};

export type LeaseQuota = Quota & { readonly maxLeases: number };

export type Quotas = { readonly 'rate-limit': RateLimit; readonly 'lease-count': LeaseQuota };
export type QuotaType = keyof Quotas;

export type QuotaConfig = {
  /** In each namespace. */
  readonly exemptPaths: readonly string[];
  /** From the root. Absent while it is empty. A version that ignores it only counts more requests. */
  readonly absoluteExemptPaths?: readonly string[];
  readonly isAudited: boolean;
  readonly hasHeaders: boolean;
};

export const QUOTA_TYPES: readonly QuotaType[] = ['rate-limit', 'lease-count'];

/** What begins the key of everything here. */
export const QUOTAS = 'shared/core/quotas/';

export const CONFIG = `${QUOTAS}config`;

const OF_NAMESPACES = `shared/logical/${builtinUuid('system', '')}`;

/** Vault's: what operators need in trouble, and what monitors ask. */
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

/** Without a name it is the prefix of all quotas of the type. */
export function quotaKey(type: QuotaType, name = ''): string {
  return `${QUOTAS}${type}/${name}`;
}

export function getQuota<T extends QuotaType>(
  tx: ReadTx,
  type: T,
  name: string,
): Promise<Quotas[T] | undefined> {
  return getJson<Quotas[T]>(tx, quotaKey(type, name));
}

/** Those that the namespace of `tx` owns. */
export async function listQuotas<T extends QuotaType>(tx: ReadTx, type: T): Promise<readonly Quotas[T][]> {
  const quotas: Quotas[T][] = [];
  for (const name of await tx.list(quotaKey(type))) {
    const quota = await getQuota(tx, type, name);
    if (quota !== undefined) quotas.push(quota);
  }
  return quotas;
}

/** The ID of the namespace below the root whose quotas of `type` change with the stored `key`, or which may be gone. */
export function namespaceChangedBy(key: string, type: QuotaType): string | undefined {
  if (key.startsWith(IDS)) return key.slice(IDS.length);
  const owned = key.startsWith(OF_NAMESPACES) ? logicalKey(key) : undefined;
  return owned?.key.startsWith(quotaKey(type)) ? owned.id : undefined;
}

/**
 * A mount or a namespace went from `from` (`team/secret/`) to `to`, or away: so do its quotas. One goes too when its mount
 * leaves the owner's reach. A performance secondary leaves the primary's alone.
 */
export async function quotasFollowMount(tx: Tx, from: string, to?: string): Promise<void> {
  if (await isSetReadOnly(tx)) return;
  const target = to === undefined ? undefined : (await descend(tx, undefined, to)).chain.at(-1);
  const namespace = target && { id: target.id, path: target.path };
  for (const owner of [undefined, ...(await descend(tx, undefined, from)).chain]) {
    const owned = inNamespace(tx, owner);
    for (const type of QUOTA_TYPES) {
      for (const quota of await listQuotas(owned, type)) {
        if (!quota.path.startsWith(from)) continue;
        const key = quotaKey(type, quota.name);
        if (to === undefined || !isWithin(namespace, owner)) {
          owned.delete(key);
        } else {
          const path = to + quota.path.slice(from.length);
          putJson(owned, key, { ...quota, path, namespace, ...(quota.caselessIn && { caselessIn: to }) });
        }
      }
    }
  }
}
