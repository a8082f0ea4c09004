/**
 * Finds the quota that applies to a request or lease, among the quotas that one namespace owns. As in Vault, only the most
 * specific applies, in this order: a role, an exact path, the longest prefix, the mount, the namespace, the nearest inheritable
 * ancestor. Quotas are indexed by path prefix (their "stem"), so a lookup does not scan them all.
 */
import type { QuotaScope } from './quotas.ts';

/** A request or a lease, as quotas see it. */
export type QuotaSubject = {
  /** Undefined in the root namespace. */
  readonly namespaceId: string | undefined;
  /** The path from the root namespace, without a trailing slash. */
  readonly path: string;
  /** The mount of `path`, when the handler ignores the case of names in it. */
  readonly caselessIn?: string | undefined;
};

export function isInheritable({ inheritable, path }: QuotaScope): boolean {
  return inheritable ?? path === '';
}

/** Whether the quota targets a path or prefix below a mount, rather than a whole mount or namespace. */
export function hasSuffix({ path }: QuotaScope): boolean {
  return path !== '' && !path.endsWith('/');
}

/** Returns the prefix that `<path>/` has for every path that the quota covers. */
export function stemOf(quota: QuotaScope): string {
  if (!hasSuffix(quota)) return quota.path;
  return quota.path.endsWith('*') ? quota.path.slice(0, -1) : `${quota.path}/`;
}

export class QuotaIndex<Q extends QuotaScope> {
  readonly quotas: readonly Q[];
  /** By stem in lower case. */
  readonly #byStem = new Map<string, Q[]>();
  readonly #stemLengths: readonly number[];

  constructor(quotas: readonly Q[]) {
    this.quotas = quotas;
    for (const quota of quotas) {
      const stem = stemOf(quota).toLowerCase();
      this.#byStem.getOrInsert(stem, []).push(quota);
    }
    this.#stemLengths = [...new Set(quotas.map((quota) => stemOf(quota).length))];
  }

  /** The quotas that cover `subject` for some role, the most specific first. */
  covering(subject: QuotaSubject): readonly Q[] {
    const folder = `${subject.path}/`;
    const found: Q[] = [];
    for (const length of this.#stemLengths) {
      if (length > folder.length) continue;
      for (const quota of this.#byStem.get(folder.slice(0, length).toLowerCase()) ?? [])
        if (covers(quota, subject, folder)) found.push(quota);
    }
    return found.sort((a, b) => rank(b) - rank(a));
  }
}

/** Returns the most specific quota in `covering` that applies to `role`, which is '' when there is none. */
export function applicableQuota<Q extends QuotaScope>(covering: readonly Q[], role: string): Q | undefined {
  return covering.find(
    (quota) => quota.role === undefined || quota.role.toLowerCase() === role.toLowerCase(),
  );
}

/** Whether the role decides which of `covering` applies. */
export function dependsOnRole(covering: readonly QuotaScope[]): boolean {
  return covering[0]?.role !== undefined;
}

function isExact(quota: QuotaScope): boolean {
  return hasSuffix(quota) && !quota.path.endsWith('*');
}

/** Whether `quota` covers `subject`. The caller has checked that `folder` begins with the quota's stem, ignoring case. */
function covers(quota: QuotaScope, subject: QuotaSubject, folder: string): boolean {
  if (quota.namespace?.id !== subject.namespaceId && !isInheritable(quota)) return false;
  const stem = stemOf(quota);
  if (isExact(quota) && folder.length !== stem.length) return false;
  if (folder.startsWith(stem)) return true;
  const mount = quota.caselessIn ?? subject.caselessIn;
  return mount !== undefined && folder.startsWith(mount) && stem.startsWith(mount);
}

function rank(quota: QuotaScope): number {
  if (quota.role !== undefined) return Number.MAX_SAFE_INTEGER;
  return stemOf(quota).length + (isExact(quota) ? 0.75 : hasSuffix(quota) ? 0.5 : 0);
}
