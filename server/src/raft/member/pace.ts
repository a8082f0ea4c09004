/** Tells when a cluster is idle, so that its nodes ask etcd and each other less often. */
import type { Clock } from '@holdfast/core/base/env';
import type { Report } from './status.ts';

/** Longer than the wait before etcd's leadership follows the active node, ms. */
const IDLE_AFTER_MS = 5000;

export class Pace {
  readonly #clock: Clock;
  #last = { summary: '', since: 0 };

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Whether nothing has changed for a while: neither the reports of the nodes, this one first, nor `more`. */
  isIdle(reports: readonly Report[], more: string): boolean {
    const now = this.#clock.monotonic();
    const summary = reports.map(summaryOf).join() + more;
    if (summary !== this.#last.summary) this.#last = { summary, since: now };
    return now - this.#last.since >= IDLE_AFTER_MS && reports.some(({ hasLeader }) => hasLeader);
  }
}

function summaryOf({ active, disk, raft, hasLeader, store }: Report): string {
  return [
    active,
    disk.room,
    hasLeader,
    raft?.term,
    raft?.appliedIndex,
    store?.state,
    store?.applied,
    store?.copy?.percent,
  ].join();
}
