/**
 * Counts the stored leases under each lease count quota of one namespace. It stores nothing: it scans the lease keys once, and
 * follows the WAL from then on (docs/decisions/0083-quotas.md).
 *
 * Invariant: each lease is counted exactly once, under the rules in force for its key. After a change of the rules the affected
 * key ranges are recounted in order: the new rules apply up to a cursor, and the old ones after it. Other quotas stay exact
 * meanwhile.
 */
import type { Signal } from '../../../base/env.ts';
import { namespaceSuffixOf } from '../../../base/namespace.ts';
import type { Pace } from '../../../base/pace.ts';
import {
  applicableQuota,
  dependsOnRole,
  isInheritable,
  QuotaIndex,
  type QuotaSubject,
  stemOf,
} from '../../../model/mounts/quota-index.ts';
import type { LeaseQuota } from '../../../model/mounts/quotas.ts';
import { compareKeys } from '../../../storage/engine/key-order.ts';

/** The stored leases, by lease ID. */
export type LeaseSource = {
  /** The next IDs below `prefix`. Every change that the result shows has been reported to `changed` when it resolves. */
  page(prefix: string, after: string | undefined, limit: number): Promise<readonly string[]>;
  /** For each lease, the role of the login that made it, or ''. */
  roles(ids: readonly string[]): Promise<readonly string[]>;
};

type Rules = QuotaIndex<LeaseQuota>;

/** `ranges` are the disjoint ID prefixes where `from` is still in force, the first one only after `after`. */
type Transition = { readonly from: Rules; ranges: readonly string[]; after: string | undefined };

/** A page is merged in one step, of a millisecond or two. */
const PAGE_LEASES = 1024;
const ROLES_AT_ONCE_MAX = 64;

const NO_RULES: Rules = new QuotaIndex([]);

/** Returns the namespace ID and request path in a lease ID, by which quotas are matched. */
export function subjectOfLease(id: string): QuotaSubject {
  return { namespaceId: namespaceSuffixOf(id), path: id.slice(0, id.lastIndexOf('/')) };
}

export class LeaseTally {
  /** Counts by `scopeOf`, so that a quota keeps its count when its name or limit changes. */
  readonly #counts = new Map<string, number>();
  /** The leases whose role has a quota. A deletion in the WAL has only the key. */
  readonly #roles = new Map<string, string>();
  /** Leases that count as having no role until theirs is read. */
  readonly #unread = new Set<string>();
  #rules = NO_RULES;
  #targetRules = NO_RULES;
  /** The ranges in which `#targetRules` differs from `#rules`. */
  #queued: readonly string[] = [];
  #transition: Transition | undefined;
  /** While a page is read: whether each lease that has changed meanwhile exists. */
  #meanwhile: Map<string, boolean> | undefined;
  /** Caches the last lookup, because consecutive leases share their path. */
  #last: {
    readonly rules: Rules;
    readonly subject: QuotaSubject;
    readonly covering: readonly LeaseQuota[];
  }[] = [];

  readonly #isForeign: (id: string) => boolean;

  /**
   * A lease for which `isForeign` is true counts against no quota. The result for a lease must not change once the tally has seen
   * it.
   */
  constructor(isForeign: (id: string) => boolean = () => false) {
    this.#isForeign = isForeign;
  }

  /** The rules that were stored last. */
  get rules(): Rules {
    return this.#targetRules;
  }

  /** Whether `catchUp` has work to do. */
  get isBehind(): boolean {
    return this.#unread.size > 0 || this.#transition !== undefined || this.#rules !== this.#targetRules;
  }

  /** Sets the quotas to count under. `catchUp` then recounts the affected ranges. */
  follow(quotas: readonly LeaseQuota[]): void {
    this.#targetRules = new QuotaIndex(quotas);
    this.#queued = differences(this.#rules, this.#targetRules);
  }

  /** The number of leases under a quota. Valid only while `isExact`. */
  count(quota: LeaseQuota): number {
    return this.#counts.get(scopeOf(quota)) ?? 0;
  }

  /** Whether the count of this quota is correct now, because no recount affects its leases. */
  isExact(quota: LeaseQuota): boolean {
    if (!this.isBehind) return true;
    const own = rangeOf(quota);
    const overlaps = (range: string) => range.startsWith(own) || own.startsWith(range);
    return ![...this.#queued, ...(this.#transition?.ranges ?? []), ...this.#unread].some(overlaps);
  }

  /** A commit has created or deleted a lease. `role` is undefined when the caller does not know it. */
  changed(id: string, exists: boolean, role?: string): void {
    this.#meanwhile?.set(id, exists);
    if (exists) this.#add(id, this.#rulesAt(id), role);
    else this.#remove(id, this.#rulesAt(id));
  }

  /** Counts until nothing is left. Only one call runs at a time; after a failure the next one continues. */
  async catchUp(source: LeaseSource, pace: Pace, signal: Signal, advanced: () => void): Promise<void> {
    while (this.isBehind && !signal.aborted) {
      if (this.#unread.size > 0) await this.#readRoles(source);
      else if (this.#transition === undefined) this.#begin();
      else await this.#movePage(source, this.#transition);
      advanced();
      await pace();
    }
  }

  #begin(): void {
    if (this.#queued.length > 0)
      this.#transition = { from: this.#rules, ranges: this.#queued, after: undefined };
    this.#rules = this.#targetRules;
    this.#queued = [];
  }

  async #movePage(source: LeaseSource, transition: Transition): Promise<void> {
    const { from, ranges, after } = transition;
    const [range = '', ...later] = ranges;
    const meanwhile = new Map<string, boolean>();
    this.#meanwhile = meanwhile;
    const read = await source.page(range, after, PAGE_LEASES);
    this.#meanwhile = undefined;
    const last = read.length < PAGE_LEASES ? undefined : read.at(-1);
    const isInPage = (id: string) =>
      id.startsWith(range) && isAfterCursor(id, after) && (last === undefined || !isAfterCursor(id, last));
    const created = [...meanwhile].filter(([id, exists]) => exists && isInPage(id)).map(([id]) => id);
    for (const id of [...read.filter((one) => !meanwhile.has(one)), ...created]) {
      const role = this.#roles.get(id);
      this.#remove(id, from);
      this.#add(id, this.#rules, role);
    }
    transition.after = last;
    if (last === undefined) transition.ranges = later;
    if (transition.ranges.length === 0) this.#transition = undefined;
  }

  async #readRoles(source: LeaseSource): Promise<void> {
    const ids: string[] = [];
    for (const id of this.#unread) if (ids.push(id) === ROLES_AT_ONCE_MAX) break;
    const roles = await source.roles(ids);
    for (const [at, id] of ids.entries()) {
      if (!this.#unread.has(id)) continue;
      this.#remove(id, this.#rulesAt(id));
      this.#add(id, this.#rulesAt(id), roles[at] ?? '');
    }
  }

  #rulesAt(id: string): Rules {
    if (this.#transition === undefined) return this.#rules;
    const { from, ranges, after } = this.#transition;
    const at = ranges.findIndex((range) => id.startsWith(range));
    return at > 0 || (at === 0 && isAfterCursor(id, after)) ? from : this.#rules;
  }

  #add(id: string, rules: Rules, role: string | undefined): void {
    const covering = this.#covering(id, rules);
    if (role === undefined && dependsOnRole(covering)) this.#unread.add(id);
    const quota = applicableQuota(covering, role ?? '');
    if (quota?.role !== undefined) this.#roles.set(id, quota.role);
    this.#adjust(quota, 1);
  }

  #remove(id: string, rules: Rules): void {
    this.#adjust(applicableQuota(this.#covering(id, rules), this.#roles.get(id) ?? ''), -1);
    this.#roles.delete(id);
    this.#unread.delete(id);
  }

  #adjust(quota: LeaseQuota | undefined, by: number): void {
    if (quota === undefined) return;
    const count = this.count(quota) + by;
    if (count === 0) this.#counts.delete(scopeOf(quota));
    else this.#counts.set(scopeOf(quota), count);
  }

  #covering(id: string, rules: Rules): readonly LeaseQuota[] {
    if (this.#isForeign(id)) return [];
    const subject = subjectOfLease(id);
    const known = this.#last.find(
      (one) =>
        one.rules === rules &&
        one.subject.path === subject.path &&
        one.subject.namespaceId === subject.namespaceId,
    );
    if (known !== undefined) return known.covering;
    const covering = rules.covering(subject);
    this.#last = [{ rules, subject, covering }, ...this.#last.slice(0, 1)];
    return covering;
  }
}

function isAfterCursor(id: string, after: string | undefined): boolean {
  return after === undefined || compareKeys(id, after) > 0;
}

/** Returns a key for what a quota covers. Two quotas with the same key cover the same leases. */
function scopeOf(quota: LeaseQuota): string {
  return `${quota.namespace?.id}\n${isInheritable(quota)}\n${quota.path}\n${quota.role?.toLowerCase() ?? ''}`;
}

/** A prefix of the ID of every lease that the quota covers. */
function rangeOf(quota: LeaseQuota): string {
  const stem = quota.caselessIn ?? stemOf(quota);
  return stem.slice(0, stem.lastIndexOf('/') + 1);
}

/** Disjoint ranges, outside of which every lease has the same quota under both rules. */
function differences(a: Rules, b: Rules): readonly string[] {
  const lacking = (rules: Rules, other: Rules) => {
    const scopes = new Set(other.quotas.map(scopeOf));
    return rules.quotas.filter((quota) => !scopes.has(scopeOf(quota)));
  };
  const ranges: string[] = [];
  for (const range of [...lacking(a, b), ...lacking(b, a)].map(rangeOf).sort()) {
    const outer = ranges.at(-1);
    if (outer === undefined || !range.startsWith(outer)) ranges.push(range);
  }
  return ranges;
}
