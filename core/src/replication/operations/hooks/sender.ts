/**
 * Delivers the events of one hook: oldest first, one attempt at a time, at least once. Nothing waits for a sender. An event that
 * announces this cluster as the primary is a *claim*. If a claim is *late*, it first waits for evidence that the cluster has not
 * been replaced.
 *
 * Invariant: each attempt is committed before it begins. So a node that is no longer active, or a primary that has been fenced,
 * begins none for its old role.
 */

import type { HookEvent } from '@holdfast/api/hooks';
import { backoffMs } from '@holdfast/api/retry';
import type { Signal } from '../../../base/env.ts';
import { createScope } from '../../../base/scope.ts';
import { COPY_TEXT } from '../../dr/copy-state.ts';
import type { Dr } from '../../dr/dr.ts';
import type { Performance } from '../../performance/performance.ts';
import type { Hook, HookEdge, HookOutcome } from './edge.ts';
import { type Delivery, type HookJournal, type HookJournalEntry, isDeliveryOpen } from './journal.ts';
import { HEARTBEAT_AGE_MS_MAX, obstacleToClaim } from './primary-claim.ts';
import { reachesRival } from './public-address.ts';

const RIVAL_SERVES: HookOutcome = {
  error: 'not run, because this cluster was restored and public_addr reaches another primary',
  output: '',
};

const BACKOFF_MS_MIN = 1000;
const BACKOFF_MS_MAX = 30_000;
/** Enough attempts for at least a day, at the longest backoff. */
const ATTEMPTS_MAX = 3000;
const CLAIM_POLL_MS = 100;
/** A first attempt counts as late after this long. It may have waited for the previous event's timeout. */
const PROMPT_MS_MAX = 60_000;
/**
 * For this long after a promotion in this process, no attempt counts as late, because the former primary is often shut down after
 * a switchover.
 */
const PROMOTED_MS_MAX = 900_000;
/** Longer than the timeout of any hook. */
const WAIT_MS_MAX = 600_000;

export type SenderParts = {
  readonly dr: Dr;
  readonly performance: Performance;
  readonly edge: HookEdge;
  readonly journal: HookJournal;
  /** The events up to this sequence number happened before this node became active. */
  readonly inherited: number;
  eventOf(entry: HookJournalEntry): HookEvent;
};

type Due = { readonly hook: Hook; readonly entry: HookJournalEntry; readonly delivery: Delivery };

export class HookSender {
  readonly #name: string;
  readonly #parts: SenderParts;

  constructor(name: string, parts: SenderParts) {
    this.#name = name;
    this.#parts = parts;
  }

  /** Delivers events until `signal` is aborted and the journal's waiters are woken. It is idle while no hook has its name. */
  async run(signal: Signal): Promise<void> {
    const { dr, journal } = this.#parts;
    while (!signal.aborted) {
      const due = this.#next();
      try {
        if (due !== undefined) await this.#deliver(due, signal);
        else await journal.changes.until(() => signal.aborted || this.#next() !== undefined, WAIT_MS_MAX);
      } catch (error) {
        if (signal.aborted) return;
        dr.log.write('warn', 'could not journal a hook; retrying', {
          hook: this.#name,
          error: String(error),
        });
        await dr.deps.env.timers.sleep(BACKOFF_MS_MIN, signal);
      }
    }
  }

  #hook(): Hook | undefined {
    return this.#parts.edge.hooks.find(({ name }) => name === this.#name);
  }

  #next(): Due | undefined {
    const hook = this.#hook();
    if (hook === undefined) return undefined;
    for (const entry of this.#parts.journal.entries()) {
      const delivery = entry.deliveries.find((one) => one.hook === this.#name && isDeliveryOpen(one));
      if (delivery !== undefined) return { hook, entry, delivery };
    }
    return undefined;
  }

  /** One attempt, and the backoff after its failure. A reload ends the waits, but not the attempt. */
  async #deliver(due: Due, signal: Signal): Promise<void> {
    const { dr, journal } = this.#parts;
    const { hook, entry, delivery } = due;
    const isOver = () => signal.aborted || this.#next()?.entry.sequence !== entry.sequence;
    const isOutdated = () => isOver() || this.#hook() !== hook;
    if (this.#isCopyElsewhere()) await this.#awaitReplacement(due, isOutdated);
    if (entry.role === 'primary') await this.#awaitClaim(due, isOutdated);
    if (isOutdated()) return;
    const attempts = delivery.attempts + 1;
    const lastAttempt = dr.deps.env.clock.now();
    await this.#update(entry, (stored) =>
      isDeliveryOpen(stored) ? { ...stored, attempts, lastAttempt } : stored,
    );
    if (isOver()) return;
    const outcome = await this.#attempt(due, signal, () => attempts > 1 && isOver());
    // The next active node repeats an attempt that was cut short, unless it was superseded.
    if (outcome === undefined) return;
    const { error } = outcome;
    const state = error === null ? 'delivered' : attempts < ATTEMPTS_MAX ? 'retrying' : 'failed';
    await this.#update(entry, (stored) => ({ ...stored, state, error }));
    this.#report(due, state, outcome);
    await journal.changes.until(isOutdated, backoffMs(attempts - 1, BACKOFF_MS_MIN, BACKOFF_MS_MAX));
  }

  /** A copy runs no hook (R62). The exception is one at the original's own address, to which its hooks have led clients before. */
  #isCopyElsewhere(): boolean {
    const { copyState, state, self } = this.#parts.dr;
    if (copyState.runsHooks()) return false;
    const row = state.row();
    const original =
      row.mode === 'primary' ? (row.copyOf?.apiAddress ?? row.original?.primaryApiAddress) : '';
    return !original || original !== self.addresses().apiAddress;
  }

  async #awaitReplacement({ entry, delivery }: Due, isOver: () => boolean): Promise<void> {
    const error = COPY_TEXT.refuses('run hooks');
    if (delivery.error !== error) await this.#update(entry, (stored) => ({ ...stored, error }));
    while (!isOver() && this.#isCopyElsewhere())
      await this.#parts.journal.changes.until(isOver, BACKOFF_MS_MIN);
  }

  async #awaitClaim({ entry, delivery }: Due, isOver: () => boolean): Promise<void> {
    const { dr, performance, journal, inherited } = this.#parts;
    const { clock } = dr.deps.env;
    const since = clock.monotonic();
    for (let shown = delivery.error; !isOver(); await journal.changes.until(isOver, CLAIM_POLL_MS)) {
      const ageMs = clock.now() - entry.time;
      const isPrompt =
        entry.type === `${entry.kind}.promote`
          ? ageMs <= PROMOTED_MS_MAX
          : delivery.attempts === 0 && ageMs <= PROMPT_MS_MAX;
      const isLate = entry.sequence <= inherited || !isPrompt;
      const error = await obstacleToClaim(dr, performance, entry.kind, isLate ? since : undefined);
      if (error === undefined) return;
      if (error === shown || clock.monotonic() - since < HEARTBEAT_AGE_MS_MAX) continue;
      shown = error;
      dr.log.write('warn', 'a hook is delayed', { hook: this.#name, event: entry.type, reason: error });
      await this.#update(entry, (stored) => ({ ...stored, error }));
    }
  }

  /** Runs one attempt. Returns undefined if it was cancelled. */
  async #attempt(
    { hook, entry }: Due,
    signal: Signal,
    isCancelled: () => boolean,
  ): Promise<HookOutcome | undefined> {
    const { dr, edge, journal, eventOf } = this.#parts;
    const attempt = createScope(signal);
    void journal.changes.until(() => attempt.signal.aborted || isCancelled(), WAIT_MS_MAX).then(attempt.end);
    try {
      const event = eventOf(entry);
      // The hook's receiver accepts a restored primary whatever its epoch. Do not redirect clients to a restored copy while
      // another primary serves them.
      if (event.restored && edge.publicAddress !== undefined) {
        const hasRival = await reachesRival(dr, edge.publicAddress, attempt.signal);
        if (attempt.signal.aborted || this.#next()?.entry.sequence !== entry.sequence) return undefined;
        if (hasRival) return RIVAL_SERVES;
      }
      const outcome = await hook.run(event, attempt.signal);
      return attempt.signal.aborted ? undefined : outcome;
    } finally {
      await attempt.end();
      journal.changes.wake();
    }
  }

  #update({ sequence }: HookJournalEntry, change: (stored: Delivery) => Delivery): Promise<void> {
    return this.#parts.journal.update(sequence, this.#name, change);
  }

  #report({ entry, delivery }: Due, state: Delivery['state'], { error, output }: HookOutcome): void {
    const { deps, log, observer } = this.#parts.dr;
    const hook = this.#name;
    const fields = { hook, event: entry.type, epoch: entry.epoch, state };
    deps.env.metrics.increment('vault.replication.hook.attempts', 1, {
      hook,
      result: error === null ? 'ok' : 'error',
    });
    if (error === null) log.write('info', 'a hook succeeded', fields);
    else log.write('warn', 'a hook failed', { ...fields, error, output });
    if (error !== null && state !== delivery.state) {
      const next = state === 'failed' ? ' It is not retried any more.' : '';
      observer.event('hook-failed', 'warn', `The hook "${hook}" failed for ${entry.type}: ${error}.${next}`);
    }
  }
}
