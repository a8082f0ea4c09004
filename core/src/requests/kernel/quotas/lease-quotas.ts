/**
 * Enforces the lease count quotas on the active node. Every commit passes through this thread, so the counts can live in memory:
 * a request reserves its leases before it commits, and the commit turns each reservation into a count in one step. The "owner" of
 * a quota is the namespace that defines it.
 *
 * Invariant: a reservation is granted only while the counted and the reserved leases of each quota stay within its limit.
 */
import { type Namespace, namespaceSuffixOf } from '../../../base/namespace.ts';
import { errorList, Refusal } from '../../../base/refusal.ts';
import { createScope, type Scope } from '../../../base/scope.ts';
import { applicableQuota, dependsOnRole } from '../../../model/mounts/quota-index.ts';
import { isQuotaKey, type LeaseQuota, namespaceChangedBy } from '../../../model/mounts/quotas.ts';
import { descend, NAMESPACES } from '../../../model/namespaces/registry.ts';
import { LEASE_PREFIX } from '../../../model/tokens/keys.ts';
import type { EncodedRecord } from '../../../storage/ledger/ledger.ts';
import { decodeRecord } from '../../../storage/ledger/wal/record.ts';
import { QUOTA_FEATURES } from './in-use.ts';
import { quotaLabels } from './labels.ts';
import { subjectOfLease } from './lease-tally.ts';
import { OwnedQuotas, type OwnerDeps } from './owned-quotas.ts';

export type NewLease = {
  readonly id: string;
  /** The role of its login, or ''. Undefined if the caller does not know it. */
  readonly role: string | undefined;
  /** The lease needs free capacity but uses none, like a batch token. */
  readonly isUncounted?: boolean;
};

/** Thrown when the quota of a lease depends on its role, and the caller has not given the role. */
export class RoleNeeded extends Error {
  override readonly name = 'RoleNeeded';
}

/** A lease under the quota of one owner. */
type Claim = { readonly lease: NewLease; readonly owned: OwnedQuotas; readonly quota: LeaseQuota };

/**
 * Maximum wait for leases to be counted. A seal or a role change waits for running requests, so this is also how long it may be
 * delayed.
 */
const COUNT_WAIT_MS_MAX = 5000;

const COUNTING = 'the leases of a lease count quota are still being counted; try again';

export class LeaseQuotas {
  readonly #deps: OwnerDeps;
  /** By the path of the namespace, from its first lease on. */
  readonly #owners = new Map<string, OwnedQuotas>();
  readonly #byId = new Map<string, OwnedQuotas>();
  readonly #reserved = new Map<string, NewLease>();
  #running: { readonly scope: Scope; readonly unwatch: () => void } | undefined;

  constructor(deps: OwnerDeps) {
    this.#deps = deps;
  }

  /** Starts counting at the start of the active role. It does not wait for the count. */
  start(): void {
    const unwatch = this.#deps.barrier.ledger.onChange((keys, _head, records) =>
      this.#changed(keys, records),
    );
    this.#running = { scope: createScope(), unwatch };
    if (this.isInUse()) this.#of(undefined);
  }

  async stop(): Promise<void> {
    const running = this.#running;
    this.#running = undefined;
    running?.unwatch();
    const ending = [...this.#owners.values()].map((owned) => owned.end());
    this.#owners.clear();
    this.#byId.clear();
    await Promise.all([...ending, running?.scope.end()]);
  }

  /** False on a cluster that has never had such a quota. */
  isInUse(): boolean {
    const used = this.#deps.barrier.ledger.features();
    return QUOTA_FEATURES['lease-count'].some((feature) => used.includes(feature));
  }

  /**
   * Reserves all of `leases` in place of `before`. Throws Refusal 429 if a quota is full, or 503 while its leases are being
   * counted.
   */
  async reserve(leases: readonly NewLease[], before: readonly NewLease[], path: string): Promise<void> {
    const owners = await this.#ownersOf(leases);
    // A namespace that was missing when its leases were counted has returned, so count them again.
    for (const owner of owners)
      if (owner && leases.some(({ id }) => this.#of(owner).isForeign(id))) this.#forget(owner.id);
    const claims = () => owners.flatMap((owner) => claimsOn(this.#of(owner), leases));
    const isReserved = await this.#whenCounted(owners, claims, (exact) => {
      this.release(before);
      const full = exact.find((claim) => !this.#hasCapacity(claim, exact));
      if (full !== undefined) throw this.#exceeded(full, path);
      for (const lease of leases) if (!lease.isUncounted) this.#reserved.set(lease.id, lease);
      return true;
    });
    if (!isReserved) throw new Refusal(503, COUNTING);
  }

  /** Releases the reservations of a request that has ended. Its committed leases are counted by then. */
  release(leases: readonly NewLease[]): void {
    for (const { id } of leases) this.#reserved.delete(id);
  }

  /** The leases that count against a quota of `owner`. Undefined while they are being counted. */
  counter(owner: Namespace | undefined, name: string): Promise<number | undefined> {
    const named = () => {
      const owned = this.#of(owner);
      return owned.tally.rules.quotas
        .filter((quota) => quota.name === name)
        .map((quota) => ({ owned, quota }));
    };
    return this.#whenCounted([owner], named, ([one]) => one?.owned.tally.count(one.quota));
  }

  /** Calls `decide` synchronously once the rules are current and the counts exact. Undefined when that takes too long. */
  async #whenCounted<C extends Pick<Claim, 'owned' | 'quota'>, T>(
    owners: readonly (Namespace | undefined)[],
    find: () => readonly C[],
    decide: (exact: readonly C[]) => T,
  ): Promise<T | undefined> {
    let wait: { readonly scope: Scope; readonly late: Promise<'late'> } | undefined;
    try {
      for (;;) {
        const loading = owners.map((owner) => this.#of(owner).rules.current()).find(Boolean);
        const found = loading ? [] : find();
        const pending =
          loading ?? found.find(({ owned, quota }) => !owned.tally.isExact(quota))?.owned.advanced();
        if (pending === undefined) return decide(found);
        wait ??= this.#deadline();
        if ((await Promise.race([pending, wait.late])) === 'late') return undefined;
      }
    } finally {
      void wait?.scope.end();
    }
  }

  #deadline(): { readonly scope: Scope; readonly late: Promise<'late'> } {
    const scope = createScope(this.#running?.scope.signal);
    const late = () => 'late' as const;
    return { scope, late: this.#deps.env.timers.sleep(COUNT_WAIT_MS_MAX, scope.signal).then(late, late) };
  }

  /** The leases of one request are in one namespace. */
  async #ownersOf([first]: readonly NewLease[]): Promise<readonly (Namespace | undefined)[]> {
    if (first === undefined || namespaceSuffixOf(first.id) === undefined) return [undefined];
    return [undefined, ...(await this.#deps.store.read((tx) => descend(tx, undefined, first.id))).chain];
  }

  #of(owner: Namespace | undefined): OwnedQuotas {
    if (this.#running === undefined) throw new Refusal(503, 'this node is changing its role; try again');
    const path = owner?.path ?? '';
    const known = this.#owners.get(path);
    if (known !== undefined && known.owner?.id === owner?.id) return known;
    if (known?.owner !== undefined) this.#forget(known.owner.id);
    const owned = new OwnedQuotas(this.#deps, owner && { id: owner.id, path });
    this.#owners.set(path, owned);
    if (owner !== undefined) this.#byId.set(owner.id, owned);
    return owned;
  }

  /** Drops the quotas of a namespace. Its next lease loads and counts them again. */
  #forget(id: string): void {
    const owned = this.#byId.get(id);
    if (owned?.owner === undefined) return;
    this.#byId.delete(id);
    this.#owners.delete(owned.owner.path);
    this.#running?.scope.run(
      () => owned.end(),
      () => undefined,
    );
  }

  #hasCapacity({ owned, quota }: Claim, claims: readonly Claim[]): boolean {
    const remaining =
      quota.maxLeases - owned.tally.count(quota) - claims.filter((one) => one.quota === quota).length;
    if (remaining >= this.#reserved.size) return true;
    return (
      remaining >=
      claimsOn(owned, [...this.#reserved.values()], true).filter((one) => one.quota === quota).length
    );
  }

  #exceeded({ owned, quota, lease }: Claim, path: string): Refusal {
    // A lease without a role comes from a request worker. The main thread runs that request again, and counts the violation then.
    if (lease.role !== undefined)
      this.#deps.env.metrics.increment(
        'vault.quota.lease_count.violation',
        1,
        quotaLabels(owned.owner, quota),
      );
    return new Refusal(429, errorList([`request path ${JSON.stringify(path)}: lease count quota exceeded`]));
  }

  #changed(keys: readonly string[], records: readonly EncodedRecord[]): void {
    if (!this.isInUse()) return;
    for (const key of keys) {
      if (isQuotaKey(key, 'lease-count')) this.#of(undefined).rules.invalidate();
      const id = namespaceChangedBy(key, 'lease-count');
      if (id === undefined) continue;
      if (key.startsWith(NAMESPACES)) this.#forget(id);
      else this.#byId.get(id)?.rules.invalidate();
    }
    if (!keys.some((key) => key.startsWith(LEASE_PREFIX))) return;
    for (const { bytes } of records) {
      for (const { key, value, was } of decodeRecord(bytes).ops) {
        const exists = value !== undefined;
        if (key.startsWith(LEASE_PREFIX) && exists !== (was !== undefined))
          this.#leaseChanged(key.slice(LEASE_PREFIX.length), exists);
      }
    }
  }

  #leaseChanged(id: string, exists: boolean): void {
    const role = this.#reserved.get(id)?.role;
    this.#reserved.delete(id);
    const root = this.#owners.get('');
    root?.changed(id, exists, role);
    root?.gauge(root.tally.rules.covering(subjectOfLease(id)));
    if (namespaceSuffixOf(id) === undefined) return;
    for (let end = id.indexOf('/'); end >= 0; end = id.indexOf('/', end + 1))
      this.#owners.get(id.slice(0, end + 1))?.changed(id, exists, role);
  }
}

/**
 * Returns the claims of `leases` on one owner's quotas. Throws RoleNeeded if the quota depends on an unknown role, unless
 * `isReserved` is set.
 */
function claimsOn(owned: OwnedQuotas, leases: readonly NewLease[], isReserved = false): readonly Claim[] {
  return leases.flatMap((lease) => {
    const covering = owned.tally.rules.covering(subjectOfLease(lease.id));
    if (lease.role === undefined && dependsOnRole(covering) && !isReserved) throw new RoleNeeded();
    const quota = applicableQuota(covering, lease.role ?? '');
    return quota === undefined ? [] : [{ lease, owned, quota }];
  });
}
