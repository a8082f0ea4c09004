/**
 * Tracks the phase of a secondary's connection, and what it has learned about its primary (the view). It outlives connections,
 * and is the only writer of both: everything else reads `snapshot()`.
 *
 *   idle ─▶ connecting ─▶ connected ─────────────────────▶ streaming
 *               ▲             └─▶ syncing ◀─▶ synced ─────────┘
 *               └── disconnected, shutdown: from any phase
 */
import { messageOf } from '@holdfast/api/values';
import { assert } from '../../../base/assert.ts';
import type { Clock } from '../../../base/env.ts';
import type { Head } from '../../../storage/ledger/ledger.ts';
import { REPLICATION_TEXT } from '../../skeleton/texts.ts';
import { SyncTooLarge } from '../../sync/disk-space.ts';
import { newProgress, type SyncProgress } from '../../sync/progress.ts';
import type { Pong } from '../protocol/heartbeat.ts';
import type { SealReport } from '../protocol/seal-report.ts';
import type { Contact } from '../rows.ts';
import { TEXT } from '../texts.ts';
import { type Freshness, newSecondaryView, type SecondaryView } from './view.ts';

type Phase =
  | { readonly kind: 'idle' }
  | { readonly kind: 'connecting' }
  | { readonly kind: 'connected' }
  | { readonly kind: 'syncing'; readonly progress: SyncProgress }
  | { readonly kind: 'synced' }
  | { readonly kind: 'streaming' }
  | { readonly kind: 'disconnected' }
  | { readonly kind: 'shutdown' };

type PhaseRow = Pick<SecondaryView, 'state' | 'connection'> & {
  readonly from: readonly Phase['kind'][] | 'any';
};

/** Which phases may precede each phase, and how Vault's status names it. */
const PHASES: { readonly [K in Phase['kind']]: PhaseRow } = {
  idle: { from: [], state: 'idle', connection: 'idle' },
  connecting: { from: ['idle', 'disconnected', 'shutdown'], state: 'idle', connection: 'connecting' },
  connected: { from: ['connecting'], state: 'idle', connection: 'ready' },
  syncing: { from: ['connected', 'synced'], state: 'merkle-diff', connection: 'ready' },
  synced: { from: ['syncing'], state: 'merkle-diff', connection: 'ready' },
  streaming: { from: ['connected', 'synced'], state: 'stream-wals', connection: 'ready' },
  disconnected: { from: 'any', state: 'idle', connection: 'transient_failure' },
  shutdown: { from: 'any', state: 'idle', connection: 'shutdown' },
};

/** The part of the view that does not follow from the phase. */
type Observed = Omit<SecondaryView, 'state' | 'connection' | 'progress'>;

export class SecondaryTracker {
  readonly #clock: Clock;
  #phase: Phase;
  #observed: Observed;

  /** `known` is the view of an earlier run as a secondary. Its error is dropped. */
  constructor(clock: Clock, known: SecondaryView = newSecondaryView()) {
    this.#clock = clock;
    this.#phase = { kind: known.connection === 'shutdown' ? 'shutdown' : 'idle' };
    this.#observed = { ...known, error: undefined, lacksSpace: false };
  }

  snapshot(): SecondaryView {
    const phase = this.#phase;
    const { state, connection } = PHASES[phase.kind];
    const progress = phase.kind === 'syncing' ? { ...phase.progress } : undefined;
    const view = { ...this.#observed, state, connection, progress };
    if (view.awaitedRootKey === undefined) return view;
    // Monitors treat `stream-wals` as a healthy secondary.
    return {
      ...view,
      state: 'idle',
      progress: undefined,
      error: REPLICATION_TEXT.awaitsSeal(view.awaitedRootKey),
    };
  }

  /** Also while the sync waits for the seal, which the view shows as idle. */
  get isSyncing(): boolean {
    return this.#phase.kind === 'syncing';
  }

  connecting(): void {
    this.#enter({ kind: 'connecting' });
  }

  connected(
    primary: Partial<
      Pick<Observed, 'primaryClusterId' | 'primaryClusterName' | 'primaryAbilities' | 'primaryApiLevel'>
    >,
  ): void {
    this.#enter({ kind: 'connected' });
    this.#observe({ ...primary, refused: undefined, lacksSpace: false });
  }

  /** Returns the counters that the sync advances. */
  syncing(): SyncProgress {
    const progress = newProgress(this.#clock.monotonic());
    this.#enter({ kind: 'syncing', progress });
    this.#observe({ syncs: this.#observed.syncs + 1 });
    return progress;
  }

  synced(): void {
    this.#enter({ kind: 'synced' });
  }

  streaming(index: number): void {
    this.#enter({ kind: 'streaming' });
    this.#observe({ error: undefined, streamStarted: this.#clock.now(), lastRemoteWal: index });
  }

  /** `error` is undefined when the primary closed the connection cleanly. */
  disconnected(error: unknown, refused?: SecondaryView['refused']): void {
    this.#enter({ kind: 'disconnected' });
    this.#observe({
      refused,
      lacksSpace: error instanceof SyncTooLarge,
      ...(error !== undefined && { error: messageOf(error) }),
    });
  }

  /** Records that replication has stopped. It does not reconnect until an operator runs `recover` or names another primary. */
  halted(error: unknown): void {
    this.disconnected(`${TEXT.syncStopped} (${messageOf(error)})`);
  }

  shutdown(): void {
    this.#enter({ kind: 'shutdown' });
  }

  /** Records that the streamed WAL entries are durable up to `index`. */
  streamed(index: number): void {
    const streaming = this.#phase.kind === 'streaming';
    assert(
      !streaming || index >= this.#observed.lastRemoteWal,
      'the durable index never decreases within a stream',
    );
    this.#observe({ lastRemoteWal: index });
  }

  received(bytesReceived: number): void {
    this.#observe({ bytesReceived });
  }

  /** Records the round trip, the link load and the clock skew from a heartbeat reply (a pong). */
  measured(
    roundTripMs: number,
    { time: primaryTime, load, reports }: Pick<Pong, 'time' | 'load' | 'reports'>,
  ): void {
    // The primary read its clock about half a round trip ago.
    this.#observe({
      roundTripMs,
      load,
      primaryReports: reports,
      clockSkewMs: Math.round(primaryTime + roundTripMs / 2 - this.#clock.now()),
    });
  }

  /** Records the ID of a new root key that this cluster's seal cannot wrap yet, or undefined once it can. */
  waitsForRootKey(awaitedRootKey: string | undefined): void {
    this.#observe({ awaitedRootKey });
  }

  sealReported(primarySeal: SealReport | undefined): void {
    this.#observe({ primarySeal });
  }

  /**
   * Records the head that the primary announced. `fresh` is the latest moment at which this cluster is known to have had every
   * write, or undefined if that has not advanced.
   */
  recordContact(contact: Contact, fresh: Freshness | undefined): void {
    this.#observe({
      contact,
      heardMonotonic: this.#clock.monotonic(),
      ...(fresh !== undefined && { fresh }),
    });
  }

  /** Like `recordContact`, during the initial sync, when the local data is not the primary's and cannot be compared with `head`. */
  recordBootstrapContact(head: Head): void {
    this.#observe({ contact: { time: this.#clock.now(), head, sealed: false } });
  }

  #enter(next: Phase): void {
    const { from } = PHASES[next.kind];
    const { kind } = this.#phase;
    assert(from === 'any' || from.includes(kind), `a secondary does not go from ${kind} to ${next.kind}`);
    this.#phase = next;
  }

  #observe(changes: Partial<Observed>): void {
    this.#observed = { ...this.#observed, ...changes };
  }
}
