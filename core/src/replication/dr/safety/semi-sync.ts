/**
 * Semi-synchronous replication on a DR primary: a write waits for each secondary that is connected and caught up, but never
 * fails for lack of one. Each secondary is at one of three stages:
 *
 *   behind ─▶ awaited ─▶ complete      it is confirming promptly; then it has every write that did not wait for it
 *      ▲─────────┴───────────┘         it disconnects, or leaves a write waiting for SEMI_SYNC_TIMEOUT_MS
 *
 * Invariants
 *   R61  A secondary is `complete`, which is reported as semi-synchronous, only while it has every WAL entry for which `wait` has
 *        returned.
 *   R20  A secondary that is `behind` delays nothing.
 */

import type { Env } from '../../../base/env.ts';
import { Wakeup } from '../../../base/wakeup.ts';
import type { Head } from '../../../storage/ledger/ledger.ts';
import type { SessionView } from '../primary/session-view.ts';
import { followingSessions } from './quorum.ts';
import type { DurabilityMode } from './settings.ts';

/** The longest wait for a secondary: several round trips around the world, with a disk sync. */
export const SEMI_SYNC_TIMEOUT_MS = 1000;
/** A secondary that confirms a WAL entry of at most this age has caught up. The margin keeps the mode from flapping. */
const PROMPT_MS = 750;
/** After two timeouts in a row, having everything is not enough until nothing has been written for this long. */
const IDLE_MS = 10_000;

export type SemiSyncDeps = {
  readonly env: Env;
  readonly head: () => Pick<Head, 'index' | 'time'>;
  readonly sessions: () => readonly SessionView[];
  /** A secondary has become complete, or has stopped being so. */
  readonly changed: (id: string, change: 'complete' | 'timeout' | 'disconnected') => void;
};

type Outcome = DurabilityMode & { readonly holders: number };

type Secondary = {
  readonly id: string;
  stage: 'behind' | 'awaited' | 'complete';
  /** While `behind`, the WAL entry whose confirmation is being timed. Then the last one that did not wait for it. */
  mark: Pick<Head, 'index' | 'time'>;
  durable: number;
  /** When it last became complete, or stopped being so. */
  since: number;
  /** Timeouts since it last confirmed a waiting write. */
  timeouts: number;
};

export class SemiSync {
  readonly #deps: SemiSyncDeps;
  readonly #waiters: Wakeup;
  /** By ID, each secondary that has followed since `begin`. */
  readonly #secondaries = new Map<string, Secondary>();
  /** By WAL index. The writes of a group commit share one wait, and so one timer. */
  readonly #waits = new Map<number, Promise<Outcome>>();
  #begun: number;
  /** Semi-synchronous while any secondary is complete. */
  #mode: DurabilityMode;

  constructor(deps: SemiSyncDeps) {
    this.#deps = deps;
    this.#waiters = new Wakeup(deps.env.timers);
    this.#begun = deps.env.clock.now();
    this.#mode = { mode: 'async', since: this.#begun };
  }

  /** Call it when this node becomes the active node of a primary, before any secondary connects. */
  begin(): void {
    this.#secondaries.clear();
    this.#begun = this.#deps.env.clock.now();
    this.#mode = { mode: 'async', since: this.#begun };
  }

  /** Returns the mode for the secondary `id`, or for the whole cluster. */
  mode(id?: string): DurabilityMode {
    this.review();
    if (id === undefined) return this.#mode;
    const { stage, since = this.#begun } = this.#secondaries.get(id) ?? {};
    return { mode: stage === 'complete' ? 'semi-sync' : 'async', since };
  }

  /** The IDs of the secondaries that have every write which has waited. */
  complete(): readonly string[] {
    return this.#awaited().flatMap(({ id, stage }) => (stage === 'complete' ? id : []));
  }

  /** Whether `wait` would wait for any secondary. */
  get isAwaiting(): boolean {
    return this.#awaited().length > 0;
  }

  /**
   * Waits until the secondaries that are caught up have the WAL up to `index` on disk, or are given up. Returns how many have it,
   * and the mode at that moment.
   */
  wait(index: number): Promise<Outcome> {
    return this.#waits.getOrInsertComputed(index, () =>
      this.#wait(index).finally(() => this.#waits.delete(index)),
    );
  }

  async #wait(index: number): Promise<Outcome> {
    const { clock, metrics } = this.#deps.env;
    const awaited = this.#awaited();
    const lacks = ({ stage, durable }: Secondary) => stage !== 'behind' && durable < index;
    const lacking = awaited.filter(lacks);
    if (lacking.length > 0) {
      const begun = clock.monotonic();
      await this.#waiters.until(() => !lacking.some(lacks), SEMI_SYNC_TIMEOUT_MS);
      metrics.sample('vault.replication.dr.durability_wait', clock.monotonic() - begun);
      for (const secondary of lacking) {
        if (secondary.durable >= index) secondary.timeouts = 0;
        else if (lacks(secondary)) this.#timeOut(secondary);
      }
    }
    return { ...this.#mode, holders: awaited.filter(({ durable }) => durable >= index).length };
  }

  /** Call it when a secondary has confirmed WAL entries, connected or disconnected. */
  review(): void {
    const following = followingSessions(this.#deps.sessions());
    for (const secondary of this.#secondaries.values()) {
      if (following.some(({ id }) => id === secondary.id)) continue;
      secondary.timeouts = 0;
      this.#giveUp(secondary, 'disconnected');
    }
    for (const { id, durable = -1 } of following) this.#advance(this.#secondaryOf(id), durable);
    this.#waiters.wake();
  }

  #advance(secondary: Secondary, durable: number): void {
    // A new connection may come from an older disk.
    if (durable < secondary.durable) this.#giveUp(secondary, 'disconnected');
    secondary.durable = durable;
    if (secondary.stage === 'behind' && durable >= secondary.mark.index) {
      const head = this.#deps.head();
      const hasAll = durable >= head.index;
      const ageMs = this.#deps.env.clock.now() - (hasAll ? head : secondary.mark).time;
      if (ageMs <= PROMPT_MS || (hasAll && (secondary.timeouts < 2 || ageMs >= IDLE_MS)))
        secondary.stage = 'awaited';
      secondary.mark = head;
    }
    if (secondary.stage === 'awaited' && durable >= secondary.mark.index) {
      secondary.stage = 'complete';
      this.#announce(secondary, 'complete');
    }
  }

  #timeOut(secondary: Secondary): void {
    this.#deps.env.metrics.increment('vault.replication.dr.semi_sync_timeouts');
    secondary.timeouts += 1;
    this.#giveUp(secondary, 'timeout');
    this.#waiters.wake();
  }

  #giveUp(secondary: Secondary, why: 'timeout' | 'disconnected'): void {
    const wasComplete = secondary.stage === 'complete';
    secondary.stage = 'behind';
    if (wasComplete) this.#announce(secondary, why);
  }

  #announce(secondary: Secondary, change: Parameters<SemiSyncDeps['changed']>[1]): void {
    secondary.since = this.#deps.env.clock.now();
    const mode = this.complete().length > 0 ? 'semi-sync' : 'async';
    if (mode !== this.#mode.mode) this.#mode = { mode, since: secondary.since };
    this.#deps.changed(secondary.id, change);
  }

  #awaited(): readonly Secondary[] {
    return [...this.#secondaries.values()].filter(({ stage }) => stage !== 'behind');
  }

  #secondaryOf(id: string): Secondary {
    return this.#secondaries.getOrInsertComputed(id, () => ({
      id,
      stage: 'behind',
      mark: this.#deps.head(),
      durable: -1,
      since: this.#begun,
      timeouts: 0,
    }));
  }
}
