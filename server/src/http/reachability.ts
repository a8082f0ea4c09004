/** Decides when the cluster port of the active node counts as unreachable, so that clients are redirected or refused at once. */
import type { Log } from '@holdfast/core/base/env';

/**
 * After this long without a connection, a node counts as cut off: alive but behind a firewall. A dead node would have been
 * replaced sooner.
 */
const CUT_OFF_AFTER_MS = 4_000;
/** The interval between attempts to reach a node that is cut off. */
const CUT_OFF_RETRY_MS = 10_000;
/**
 * The longest gap between two failures of the same outage. A waiting request retries sooner. During a longer gap, the node may
 * have restarted and been reachable.
 */
const GAP_MS_MAX = 1_000;

/** Consecutive failures to connect to one address. `retryAt` is set once it is cut off. */
type Outage = { readonly address: string; readonly since: number; last: number; retryAt?: number };

export class Reachability {
  readonly #log: Log;
  readonly #now: () => number;
  #outage: Outage | undefined;

  constructor(log: Log, now: () => number) {
    this.#log = log;
    this.#now = now;
  }

  /** Whether connections to `address` have failed for a while, and the next attempt is not due yet. */
  isCutOff(address: string): boolean {
    return this.#outage?.address === address && this.#now() < (this.#outage.retryAt ?? 0);
  }

  /** Begins an attempt to connect. Call the result with the reason of its failure, or undefined on success. */
  attempt(address: string): (reason: string | undefined) => void {
    const begun = this.#now();
    return (reason) => {
      if (reason === undefined) this.#outage = undefined;
      else this.#failed(address, begun, reason);
    };
  }

  #failed(address: string, begun: number, reason: string): void {
    const now = this.#now();
    const before = this.#outage;
    const gapMsMax = before?.retryAt === undefined ? GAP_MS_MAX : 2 * CUT_OFF_RETRY_MS;
    const continues = before?.address === address && begun - before.last <= gapMsMax;
    const outage: Outage = continues ? before : { address, since: now, last: now };
    this.#outage = outage;
    outage.last = now;
    if (now - outage.since < CUT_OFF_AFTER_MS || this.isCutOff(address)) return;
    outage.retryAt = now + CUT_OFF_RETRY_MS;
    const text =
      'the cluster port of the active node is unreachable: redirecting clients to its API address, unless their listener redacts addresses';
    this.#log.write('warn', text, { address, reason });
  }
}
