/**
 * The interface through which performance replication sees DR replication: what a DR failover of this cluster would keep, and
 * what the last one lost. It changes no DR role. `performance/` imports no other file of `dr/` (`tools/layers.ts`).
 */
import type { Signal } from '../../base/env.ts';
import { orAborted } from '../../base/scope.ts';
import type { BarrierControl } from '../../storage/barrier/barrier.ts';
import { getJson } from '../../storage/barrier/json-entry.ts';
import type { ReadTx, Tx } from '../../storage/barrier/store.ts';
import type { Head } from '../../storage/ledger/ledger.ts';
import type { DrParts } from './parts.ts';
import { takeCopyNote } from './restores.ts';
import type { Mode } from './role.ts';
import { PROMOTION_KEY, type Promotion } from './rows.ts';
import { stopsReads } from './safety/stop-reads.ts';
import type { DurabilityDemand } from './safety/write-guard.ts';

export interface DrProtection {
  mode(): Mode;
  /** `lapsed`: the write lease has lapsed, and `stop_reads` is set. */
  service(): 'serving' | 'fenced' | 'lapsed';
  /** Resolves when a DR primary has checked that no other cluster was promoted. Undefined when no check is running. */
  settled(): Promise<void> | undefined;
  /** The other clusters that hold data of this DR primary, connected or not. */
  members(): Promise<
    readonly { readonly clusterId: string; readonly name: string; readonly isSecondary: boolean }[]
  >;
  /** The DR secondaries that have connected since this primary started. */
  secondaries(): readonly DrSecondary[];
  /** Whether a DR secondary is receiving WAL entries now. */
  isFollowed(): boolean;
  /**
   * Resolves when these writes are durable enough for this cluster to rely on them itself. They wait for the DR secondaries as
   * their writers do, and key material as its users do (R34).
   */
  awaitDurable(writes: Writes, signal: Signal): Promise<void>;
  /** Resolves when `holds` returns true, or after `ms`. It is checked at each acknowledgement of a DR secondary, and at `wake`. */
  until(holds: () => boolean, ms: number): Promise<void>;
  wake(): void;
  lastPromotion(
    tx: ReadTx,
  ): Promise<Pick<Promotion, 'epoch' | 'lastIndex' | 'planned' | 'wasOutdated'> | undefined>;
  /** True once after a restore or a `disable` that may have left another cluster serving with the same data. */
  takeCopyNote(tx: Tx): Promise<boolean>;
}

type DrSecondary = {
  readonly clusterId: string;
  readonly clusterAddresses: readonly string[];
  readonly hasAutoSeal: boolean;
  /** The secondary has the WAL up to this index on its disk; -1 while it compares its data. */
  readonly durable: number;
};

/** The writes of `keys`, or of all keys, up to the WAL entry `last`. */
type Writes = {
  readonly keys: readonly string[] | undefined;
  readonly last: Pick<Head, 'index' | 'time'>;
  /** Returns the durability that the mounts of these keys require. Not called while nothing can wait. */
  demandsOf(keys: readonly string[]): Promise<readonly DurabilityDemand[]>;
};

/**
 * The hooks through which performance replication takes part in a restore of this cluster's own snapshot. `restored` is the
 * staged data, unsealed.
 */
export type RestoreHooks = {
  /** May refuse, before anything changes. */
  check(restored: BarrierControl, force: boolean): Promise<void>;
  /** Writes what must survive the restore. No role runs meanwhile. */
  preserve(restored: BarrierControl): Promise<void>;
};

/** The interval between checks of unconfirmed key material, in ms. */
const UNCONFIRMED_MS = 100;

export function createDrProtection({ deps, state, guard, keys: keyGuard }: DrParts): DrProtection {
  return {
    mode: () => state.row().mode,
    service: () => (state.role() === 'fenced' ? 'fenced' : stopsReads(guard) ? 'lapsed' : 'serving'),
    settled: () => state.settled(),
    members: () => keyGuard.members(),
    secondaries: () =>
      state.sessions().map(({ clusterId, clusterAddresses, seal, durable = -1 }) => ({
        clusterId,
        clusterAddresses,
        hasAutoSeal: (seal?.type ?? 'shamir') !== 'shamir',
        durable,
      })),
    isFollowed: () => guard.following().length > 0,
    async awaitDurable({ keys, last, demandsOf }, signal) {
      if ((guard.isSemiSynchronous && guard.semiSync.isAwaiting) || (await guard.mostWanted()) > 0) {
        const demands = await (keys === undefined ? guard.strictest() : demandsOf(keys));
        await orAborted(guard.awaitOutcome(demands, last), signal);
      }
      while (!keyGuard.isIdle && !(await orAborted(keyGuard.mayBeUsed(keys), signal)))
        await deps.env.timers.sleep(UNCONFIRMED_MS, signal);
    },
    until: (holds, ms) => guard.until(holds, ms),
    wake: () => guard.wake(),
    lastPromotion: (tx) => getJson<Promotion>(tx, PROMOTION_KEY),
    takeCopyNote,
  };
}
