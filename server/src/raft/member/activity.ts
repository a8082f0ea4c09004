/**
 * Detects when a Raft cluster is stable, so that its nodes poll etcd and each other less often. It compares the status reports
 * that the nodes exchange.
 */
import type { Clock } from '@holdfast/core/base/env';
import type { Report } from './status.ts';

/** The activity level of a cluster. In a cluster that is 'writing', only the positions in the log change. */
export type Activity = 'changing' | 'writing' | 'idle';

/** Longer than the wait before etcd's leadership follows the active node, ms. */
const UNCHANGED_MS_MIN = 5000;

export class ActivityTracker {
  readonly #clock: Clock;
  readonly #last = { states: { summary: '', since: 0 }, positions: { summary: '', since: 0 } };

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /**
   * Classifies the recent changes in the nodes' reports (this node's first). `more` is any further text whose change counts as a
   * change of state.
   */
  activityOf(reports: readonly Report[], more: string): Activity {
    const isStable = this.#isUnchanged('states', reports.map(stateOf).join() + more);
    const isIdle = this.#isUnchanged('positions', reports.map(positionOf).join());
    if (!isStable || !reports.some(({ hasLeader }) => hasLeader)) return 'changing';
    return isIdle ? 'idle' : 'writing';
  }

  #isUnchanged(part: 'states' | 'positions', summary: string): boolean {
    const now = this.#clock.monotonic();
    if (summary !== this.#last[part].summary) this.#last[part] = { summary, since: now };
    return now - this.#last[part].since >= UNCHANGED_MS_MIN;
  }
}

function stateOf({ active, disk, raft, hasLeader, store }: Report): string {
  return [active, disk.room, hasLeader, raft?.term, store?.state, store?.copy?.percent].join();
}

function positionOf({ raft, store }: Report): string {
  return `${raft?.appliedIndex} ${store?.applied}`;
}
