/**
 * Fences a running primary that has learned of another writer in its replication set. To raise the fence is to stop all commits
 * (freeze the ledger) and then store the fenced state.
 *
 * Invariants
 *   R8  First the ledger is frozen, then the fence is stored, and only then does status show it and the peer get its response.
 *       So no write is acknowledged after a status that says fenced.
 */
import { assert } from '../../../base/assert.ts';
import { Refusal } from '../../../base/refusal.ts';
import type { DrParts } from '../parts.ts';
import type { Hello } from '../protocol/handshake.ts';
import { type FencedState, failoverIn, fenceIn, type Peer, type Succession } from '../rows.ts';
import { TEXT } from '../texts.ts';
import { fencedRefusal, fencedText, fenceOf, withSuccessor } from './fence.ts';
import type { Threat } from './threat.ts';

export type FencerEvents = {
  /** An attempt to raise the fence is over, whether or not it was stored. */
  ended(): void;
  /** The fence is durable. */
  fenced(): void;
};

/** `stored` rejects when the fence could not be stored. */
type State =
  | { readonly kind: 'open' }
  | { readonly kind: 'raising'; readonly stored: Promise<void> }
  | { readonly kind: 'fenced'; readonly stored: Promise<void> };

const MAY_REJOIN =
  'this cluster is fenced, because another one was promoted. After an automatic failover it rejoins by itself: see "holdfast operator dr auto-failover status"';

export class ClusterFencer {
  readonly #parts: DrParts;
  readonly #events: FencerEvents;
  #state: State;

  constructor(parts: DrParts, events: FencerEvents) {
    this.#parts = parts;
    this.#events = events;
    const isFenced = fenceIn(parts.store.row()) !== undefined;
    this.#state = isFenced ? { kind: 'fenced', stored: Promise.resolve() } : { kind: 'open' };
  }

  /** True from the moment at which it learns of the other writer. */
  isFenced(): boolean {
    return this.#state.kind !== 'open';
  }

  isRaising(): boolean {
    return this.#state.kind === 'raising';
  }

  /** Opens the ledger, or freezes it for a stored fence or an unfinished demotion. */
  async applyToLedger(): Promise<void> {
    const { ledger } = this.#parts.deps.barrier;
    const row = this.#parts.store.row();
    const fence = fenceIn(row);
    if (fence !== undefined) await ledger.freeze(fencedRefusal(fence));
    else if (row.mode === 'primary' && row.demoting !== undefined)
      await ledger.freeze(new Refusal(503, TEXT.demotionUnfinished));
    else if (!this.isFenced()) ledger.resume();
  }

  /**
   * Fences this cluster because of `threat`, the evidence of another writer that `from` reported. Resolves, for every caller,
   * when no commit is in progress and the fence is durable.
   */
  fence(threat: Threat, from: Peer): Promise<void> {
    const { deps, store } = this.#parts;
    // A demoted primary keeps its connections for a moment.
    if (store.row().mode !== 'primary') return Promise.resolve();
    if (this.#state.kind === 'open') {
      this.#state = {
        kind: 'raising',
        stored: this.#raise(fenceOf(threat, from, deps.env.clock.now()), from),
      };
    }
    return this.stored();
  }

  /** Resolves when the fence, if there is one, is durable. Rejects if it could not be stored. */
  async stored(): Promise<void> {
    if (this.#state.kind !== 'open') await this.#state.stored;
  }

  /** Resolves when no fence is being raised. */
  idle(): Promise<void> {
    return this.stored().catch(() => undefined);
  }

  /** The cluster that replaced this one, if it is fenced and knows. */
  successor(): Succession | undefined {
    const fence = fenceIn(this.#parts.store.row());
    if (fence?.epoch === undefined || fence.successor === undefined) return undefined;
    return { epoch: fence.epoch, peer: fence.successor };
  }

  /** Records the promoted cluster that has called this fenced one. It may be a later successor than the one that caused the fence. */
  noteSuccessor({ epochs, ...from }: Hello): void {
    const { deps, log, store } = this.#parts;
    const before = fenceIn(store.row());
    const fence = before && withSuccessor(before, from, epochs.at(-1), deps.env.clock.now());
    if (fence === undefined) return;
    store.noteSuccessor(fence).catch((error: unknown) => {
      log.write('warn', 'could not record which cluster is the new primary', { error: String(error) });
    });
  }

  async #raise(fence: FencedState, from: Peer): Promise<void> {
    const { deps, log, store } = this.#parts;
    const mayRejoin = fence.reason === 'epoch' && failoverIn(store.row())?.mode === 'on';
    log.write('error', mayRejoin ? MAY_REJOIN : fencedText(fence), {
      ...(fence.successor !== undefined && { primary: fence.successor.apiAddress }),
      reported_by: from.apiAddress || from.clusterId,
    });
    try {
      await deps.barrier.ledger.freeze(fencedRefusal(fence));
      await store.fence(fence);
    } finally {
      assert(this.#state.kind === 'raising', 'a fence is raised once');
      this.#state = { kind: 'fenced', stored: this.#state.stored };
      this.#events.ended();
    }
    // A demotion may have committed meanwhile.
    if (store.role() === 'fenced') this.#events.fenced();
  }
}
