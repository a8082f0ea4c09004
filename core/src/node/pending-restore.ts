/**
 * Tracks the restore of another cluster's data that is waiting for key shares, or reading the data. A stored marker announces it to
 * all nodes, and it ends with the swap, which replaces the cluster's data. Meanwhile every node reports that it is sealed, but
 * keeps its barrier open: the active node keeps the leader lease, standby nodes forward to it, and a failure needs no unseal.
 *
 * Invariant: no write is acknowledged between the marker and the swap. The active node serves nothing, and any node that takes
 * over abandons the restore first. The new node's fencing token then makes the swap fail.
 */
import { messageOf } from '@holdfast/api/values';
import { type Bytes, equalConstantTime, wipe } from '../base/bytes.ts';
import { NODE_ECHO_MS } from '../base/limits.ts';
import { Refusal } from '../base/refusal.ts';
import { withDeadline } from '../base/scope.ts';
import type { Core } from '../requests/kernel/core.ts';
import { RESTORE_MARKER_KEY } from '../storage/barrier/barrier.ts';
import { NoFreeSpace } from '../storage/engine/engine.ts';
import { decodeMarker, type RestoreMarker, readMarker, writeMarker } from '../storage/seal/restore-marker.ts';
import type { SealMemory } from '../storage/seal/seal-memory.ts';
import { SHARES_MAX } from '../storage/seal/shamir/split.ts';
import type { HaMode } from './ha-mode.ts';

export type PendingRestoreDeps = Pick<Core, 'env' | 'barrier' | 'seal' | 'config'> & {
  readonly ha: HaMode;
  readonly sealMemory: SealMemory;
};

/** How long the status reports a failed restore, ms. */
const NOTICE_MS = 24 * 3_600_000;
/** A standby node has noticed a change of the marker within this time, ms. */
const NOTICED_MS = 2 * NODE_ECHO_MS;
const POLL_MS = 50;

const ABANDONED =
  'the restore was abandoned, because the active node stopped or changed. The former data is unchanged, and its keys and tokens apply. Unseal with those if needed, and restore again';
const UNKNOWN =
  'this node restarted during a restore, and does not know its outcome. Do not restore again before you have read the status of the active node. If the restore has completed, the keys of the source apply once this node has caught up. If every node has restarted and reports this, unseal with the former keys';

export class PendingRestore {
  readonly #deps: PendingRestoreDeps;
  #marker: RestoreMarker | undefined;
  /** Which node runs it. Undefined while none is known to. */
  #runs: 'here' | 'elsewhere' | undefined;

  constructor(deps: PendingRestoreDeps, stored: RestoreMarker | undefined) {
    this.#deps = deps;
    this.#marker = stored;
  }

  isPending(): boolean {
    return this.#runs === 'here' || this.isElsewhere();
  }

  /** Whether another node is running a restore. */
  isElsewhere(): boolean {
    return this.#runs === 'elsewhere' && !this.#deps.barrier.sealed();
  }

  /** Whether this node has restarted during a restore that another one may complete, or has completed. */
  isBehind(): boolean {
    return this.marker()?.state === 'unknown' && this.#hasOtherLeader();
  }

  /**
   * Returns the marker as this node reports it. One that no node is known to run is reported as unknown, or on a single node as
   * abandoned.
   */
  marker(): RestoreMarker | undefined {
    const marker = this.#marker;
    if (marker === undefined || this.isPending()) return marker;
    if (marker.state === 'failed')
      return this.#deps.env.clock.now() - marker.time < NOTICE_MS ? marker : undefined;
    // The other nodes may have completed it while this one was down.
    return this.#deps.ha.follower
      ? { ...marker, state: 'unknown', message: UNKNOWN }
      : this.#abandoned(marker);
  }

  // On the active node.

  /** Stores the marker of a restore that this node runs. */
  async publish(marker: RestoreMarker): Promise<void> {
    await writeMarker(this.#deps.barrier.ledger, marker);
    this.#marker = marker;
    this.#runs = 'here';
  }

  /** Resolves when the other nodes report what was published. */
  async awaitOthers(): Promise<void> {
    const { env, ha } = this.#deps;
    if (ha.otherNodes?.().length) await env.timers.sleep(NOTICED_MS);
  }

  /** Ends the restore, and replaces its marker with `notice`. */
  async end(notice: RestoreMarker | undefined): Promise<void> {
    const { env, barrier } = this.#deps;
    this.#marker = notice;
    this.#runs = undefined;
    try {
      await writeMarker(barrier.ledger, notice).catch((error: unknown) => {
        if (!(error instanceof NoFreeSpace)) throw error;
        return writeMarker(barrier.ledger, undefined);
      });
    } catch (error) {
      // Reads must keep working on a full disk.
      if (!(error instanceof NoFreeSpace)) throw error;
      env.log
        .named('core')
        .write('warn', 'failed to remove the marker of a restore; the next active node retries', {
          reason: messageOf(error),
        });
    }
  }

  /** Notes that this node's restore is over. If its marker remains, the next takeover removes it. */
  forget(): void {
    if (this.#runs === 'here') this.#runs = undefined;
  }

  /** Drops the notice of a failed restore, because an initial sync does not keep the stored one. */
  forgetNotice(): void {
    if (this.#marker?.state === 'failed') this.#marker = undefined;
  }

  /** Abandons any pending restore. Called before this node starts a role. */
  async takeOver(): Promise<void> {
    const { env, barrier, sealMemory } = this.#deps;
    const marker = await readMarker(barrier.ledger);
    sealMemory.restoreShares.splice(0).forEach(wipe);
    this.#marker = marker;
    this.#runs = undefined;
    if (!isInProgress(marker)) return;
    env.log.named('core').write('warn', ABANDONED);
    await this.end(this.#abandoned(marker));
  }

  // On a standby node.

  /**
   * Reads the marker again. `reload` seals the node if the data has another root key. It runs before the node stops reporting the
   * restore.
   */
  async follow(reload: () => Promise<void>): Promise<void> {
    const marker = await readMarker(this.#deps.barrier.ledger);
    await reload();
    const wasPending = this.#runs === 'elsewhere';
    if (!isInProgress(marker)) await this.#unsealAfterSwap(wasPending);
    if (this.#runs === 'here') return;
    this.#marker = marker;
    this.#runs = isInProgress(marker) && (wasPending || this.#hasOtherLeader()) ? 'elsewhere' : undefined;
  }

  /** Refreshes the marker. A node that cannot read the storage in time reports what it knows. */
  async catchUp(): Promise<void> {
    const { env, ha } = this.#deps;
    const { follower } = ha;
    if (this.#runs !== 'elsewhere' || follower === undefined) return;
    await withDeadline(env.timers, NOTICED_MS, 'the storage did not respond in time', async (signal) => {
      const [stored] = await follower.catchUp([RESTORE_MARKER_KEY]);
      const marker = decodeMarker(stored);
      if (!isInProgress(marker)) while (this.#runs === 'elsewhere') await env.timers.sleep(POLL_MS, signal);
      else if (this.#runs === 'elsewhere') this.#marker = marker;
    }).catch(() => undefined);
  }

  /** Keeps a share that was submitted to this node, for its own unseal after the swap. */
  keep(share: Bytes | 'reset'): void {
    const kept = this.#deps.sealMemory.restoreShares;
    if (share !== 'reset' && !kept.some((other) => equalConstantTime(other, share)))
      kept.unshift(share.slice());
    kept.splice(share === 'reset' ? 0 : SHARES_MAX).forEach(wipe);
  }

  async #unsealAfterSwap(wasPending: boolean): Promise<void> {
    const { barrier, seal, sealMemory } = this.#deps;
    const shares = sealMemory.restoreShares.splice(0);
    try {
      if (!barrier.sealed()) return;
      if (seal.health().kind === 'auto') {
        // Not awaited: the election must not wait for a key service.
        if (wasPending) void seal.checkNow();
        return;
      }
      for (const share of shares) {
        await seal.unseal(share, { rejectsWrong: true }).catch((error: unknown) => {
          // Some shares are wrong, or belong to a namespace.
          if (!(error instanceof Refusal)) throw error;
        });
      }
    } finally {
      shares.forEach(wipe);
    }
  }

  #abandoned(marker: RestoreMarker): RestoreMarker {
    return { ...marker, state: 'failed', message: ABANDONED, time: this.#deps.env.clock.now() };
  }

  /** Whether another node holds the leader lease. The lease of this node's previous process may not have expired yet. */
  #hasOtherLeader(): boolean {
    const { ha, config } = this.#deps;
    const leader = ha.follower && ha.leader();
    if (leader === undefined) return false;
    return leader.apiAddress !== config.apiAddress || leader.clusterAddress !== config.clusterAddress;
  }
}

function isInProgress(marker: RestoreMarker | undefined): marker is RestoreMarker {
  return marker !== undefined && marker.state !== 'failed';
}
