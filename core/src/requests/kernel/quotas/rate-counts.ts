/**
 * Counts, in memory, the requests that each client has sent in the current interval of each rate limit. A restart or a promotion
 * resets the counts.
 */
import type { Clock, Labels } from '../../../base/env.ts';
import { type Owner, ownerOfPath, Shares } from '../../../base/shares.ts';

/** One request under one rate limit. It is plain data, so that a request worker can send it to the writer. */
export type Charge = {
  /** The storage key of the quota. */
  readonly key: string;
  /** The labels of its metric. */
  readonly labels: Labels;
  /** Requests with the same group share a count. */
  readonly group: string;
  /** Beyond this many groups, or its namespace's share of all groups, the one whose interval began first is evicted. */
  readonly groupsMax: number;
  readonly rate: number;
  readonly intervalMs: number;
  readonly blockMs: number;
};

export type RateCountResult = {
  /** The first charge that was over its limit. */
  readonly refused: Charge | undefined;
  readonly headers: Readonly<Record<string, string>>;
};

type Count = { readonly begun: number; readonly used: number; readonly blockedUntil: number };

/** The counts of one quota by group. Only those of a namespace's quota have an owner. */
type Counts = { readonly groups: Map<string, Count>; readonly owner: Owner | undefined };

/** The groups of all quotas that namespaces own, which tenants share: some 80 MB. */
export const OWNED_GROUPS_MAX = 500_000;

const REMAINING = 'x-ratelimit-remaining';

/** Rounded up, so that a client that waits this long is served. */
const seconds = (ms: number) => String(Math.ceil(Math.max(0, ms) / 1000));

const maxOf = ({ rate }: Charge) => Math.max(1, Math.round(rate));

export class RateCounts {
  readonly #clock: Pick<Clock, 'monotonic'>;
  readonly #byQuota = new Map<string, Counts>();
  #shares = new Shares(OWNED_GROUPS_MAX);

  constructor(clock: Pick<Clock, 'monotonic'>) {
    this.#clock = clock;
  }

  /**
   * Counts a request under each charge until one refuses it. The headers are those of the limit with the fewest remaining
   * requests.
   */
  take(charges: readonly Charge[]): RateCountResult {
    let tightest: RateCountResult = { refused: undefined, headers: {} };
    for (const charge of charges) {
      const counted = this.#count(charge);
      if (counted.refused !== undefined) {
        const waitMs = Math.max(...charges.map((one) => this.#waitMs(one)));
        return { ...counted, headers: { ...counted.headers, 'retry-after': seconds(waitMs) } };
      }
      if (!(Number(tightest.headers[REMAINING]) <= Number(counted.headers[REMAINING]))) tightest = counted;
    }
    return tightest;
  }

  /** Drops the counts of the quota at this storage key, after it was written or deleted. */
  forget(key: string): void {
    const { groups, owner } = this.#byQuota.get(key) ?? {};
    if (groups && owner) this.#shares.change(owner, -groups.size);
    this.#byQuota.delete(key);
  }

  clear(): void {
    this.#byQuota.clear();
    this.#shares = new Shares(OWNED_GROUPS_MAX);
  }

  /** The time until this limit admits the client again. */
  #waitMs(charge: Charge): number {
    const known = this.#byQuota.get(charge.key)?.groups.get(charge.group);
    if (known === undefined || known.used < maxOf(charge)) return 0;
    return (known.blockedUntil || known.begun + charge.intervalMs) - this.#clock.monotonic();
  }

  #begin({ key, labels: { namespace } }: Charge): Counts {
    const counts = {
      groups: new Map(),
      owner: namespace === undefined ? undefined : ownerOfPath(`${namespace}/`),
    };
    this.#byQuota.set(key, counts);
    return counts;
  }

  #count(charge: Charge): RateCountResult {
    const { key, group, intervalMs, blockMs } = charge;
    const { groups: counts, owner } = this.#byQuota.get(key) ?? this.#begin(charge);
    const now = this.#clock.monotonic();
    const max = maxOf(charge);
    const known = counts.get(group);
    if (known !== undefined && known.blockedUntil > now) return { refused: charge, headers: {} };
    const isSameInterval = known !== undefined && known.blockedUntil === 0 && now - known.begun < intervalMs;
    const { begun, used } = isSameInterval ? known : { begun: now, used: 0 };
    const allowed = used < max;
    const blockedUntil = allowed || blockMs === 0 ? 0 : now + blockMs;
    // Keep the map ordered by the start of each interval.
    if (!isSameInterval) counts.delete(group);
    counts.set(group, { begun, used: allowed ? used + 1 : used, blockedUntil });
    if (known === undefined) {
      const [oldest = group] = counts.keys();
      const isFull = counts.size > charge.groupsMax || (owner && this.#shares.available(owner) === 0);
      if (isFull && oldest !== group) counts.delete(oldest);
      else if (owner) this.#shares.change(owner, 1);
    }
    const reset = blockedUntil === 0 ? intervalMs - (now - begun) : blockMs;
    const headers = {
      'x-ratelimit-limit': String(max),
      [REMAINING]: String(allowed ? max - used - 1 : 0),
      'x-ratelimit-reset': seconds(reset),
    };
    return { refused: allowed ? undefined : charge, headers };
  }
}
