/**
 * Limits how much of the audit log goes to refused requests that no policy has authorized, which anybody can send at any rate.
 * Those over the budget are counted by their source: an address, or the tenant of a valid token.
 *
 * Callers with and without a token have separate budgets, and one source gets half of a budget. So a flood from one address hides
 * neither the failed logins of another, nor what a token was denied.
 */

import { callerNetwork } from '../../base/cidr.ts';
import type { Clock } from '../../base/env.ts';
import { RecentlyUsed } from '../../base/recently-used.ts';
import { ownerOf } from '../../base/shares.ts';
import type { AuditRecord } from './broker.ts';

/** The characters of a full budget, some 10,000 refusals, and the time in which an empty one refills: 20 refusals a second. */
const REFUSALS_LENGTH_MAX: number = 16 * 1024 * 1024;
const REFUSALS_REFILL_MS = 512_000;
const SOURCES_MAX = 4096;
/** The sources that one summary names. */
const NAMED_SOURCES_MAX = 32;

/** A budget is stored as the monotonic time at which it is full again. */
type Budget = { fullAt: number };

export class RefusalBudget {
  readonly #clock: Clock;
  readonly #withToken: Budget = { fullAt: 0 };
  readonly #withoutToken: Budget = { fullAt: 0 };
  readonly #sources = new RecentlyUsed<Budget>(SOURCES_MAX);
  #omitted = new Map<string, number>();

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  isSpent(record: AuditRecord): boolean {
    const fullAt = Math.max(this.#sharedBy(record).fullAt, this.#sources.get(sourceOf(record))?.fullAt ?? 0);
    return fullAt - this.#clock.monotonic() > REFUSALS_REFILL_MS;
  }

  charge(record: AuditRecord, length: number): void {
    const now = this.#clock.monotonic();
    const costMs = (length / REFUSALS_LENGTH_MAX) * REFUSALS_REFILL_MS;
    const shared = this.#sharedBy(record);
    shared.fullAt = Math.max(shared.fullAt, now) + costMs;
    const source = sourceOf(record);
    this.#sources.set(source, { fullAt: Math.max(this.#sources.get(source)?.fullAt ?? 0, now) + 2 * costMs });
  }

  /** Counts a refusal that got no entries. Returns whether it is the first since `takeOmitted`. */
  omit(record: AuditRecord): boolean {
    const { size } = this.#omitted;
    const source = sourceOf(record);
    const name = size < NAMED_SOURCES_MAX || this.#omitted.has(source) ? source : 'others';
    this.#omitted.set(name, (this.#omitted.get(name) ?? 0) + 1);
    return size === 0;
  }

  /** Returns the counts by source, and resets them. */
  takeOmitted(): ReadonlyMap<string, number> {
    const omitted = this.#omitted;
    this.#omitted = new Map();
    return omitted;
  }

  #sharedBy({ caller }: AuditRecord): Budget {
    return caller === undefined ? this.#withoutToken : this.#withToken;
  }
}

function sourceOf({ caller, request }: AuditRecord): string {
  const address = callerNetwork(request.remoteAddress);
  if (caller === undefined) return address;
  return `token of ${ownerOf(caller.token.namespace)[0] ?? `root at ${address}`}`;
}
