/** Gathers the inputs of `dr/status` and `sys/health`. It only reads. */

import type { CommonStatus, DrStatus, TreeStatus } from '@holdfast/api/dr-status';
import type { Json } from '../../../model/logical/request.ts';
import type { Dr } from '../../dr/dr.ts';
import { lastCheck } from '../../dr/facts/last-check.ts';
import { listSecondaries } from '../../dr/known-secondaries.ts';
import { buildOf } from '../../link/program.ts';
import { lastPromotion } from '../facts/former-primary.ts';
import { canaryAgeMs } from '../facts/lag.ts';
import type { PeerRegistry } from '../facts/peer-registry.ts';
import { promotionWaitMs } from '../facts/promotion-wait.ts';
import { drSnapshotOf, type SnapshotSource } from '../facts/snapshot.ts';
import { treeStatus } from '../facts/tree-status.ts';
import type { Reindexer } from '../maintenance/reindex.ts';
import type { ReadinessChecker } from '../readiness/checker.ts';
import { drStatus } from './dr-status.ts';
import { safetyStatus } from './safety-status.ts';

type StatusContext = SnapshotSource & Pick<Dr, 'grantor' | 'witness'>;
type Parts = {
  readonly peers: PeerRegistry;
  readonly readiness: ReadinessChecker;
  readonly reindexer: Reindexer;
  readonly autoFailover: { fields(): Promise<Pick<CommonStatus, 'auto_failover'>> };
};

const NOTHING_STORED = { knownSecondaries: [], promotion: undefined, lastCheck: undefined } as const;

export class StatusReader {
  readonly #dr: StatusContext;
  readonly #parts: Parts;

  constructor(dr: StatusContext, parts: Parts) {
    this.#dr = dr;
    this.#parts = parts;
  }

  async read(): Promise<DrStatus> {
    const { deps, state, guard } = this.#dr;
    const { peers, readiness, reindexer } = this.#parts;
    const { mode } = state.row();
    if (mode === 'disabled') return { mode };
    // The barrier is closed while an initial sync swaps the data, and before that nothing is stored.
    const stored = mode === 'bootstrapping' ? NOTHING_STORED : await this.#readStored(mode === 'primary');
    const current = await readiness.current();
    const safety = mode === 'primary' ? await safetyStatus(guard) : {};
    const { auto_failover: autoFailover } = await this.#parts.autoFailover.fields();
    // Start again if the mode changed meanwhile. Mixing old and new values could show a replaced primary as active.
    if (state.row().mode !== mode) return this.read();
    return drStatus({
      ...drSnapshotOf(this.#dr),
      ...stored,
      readiness: current,
      safety,
      autoFailover,
      probe: readiness.host.results(),
      promotionWaitMs: promotionWaitMs(this.#dr),
      reindex: reindexer.status(),
      peers: peers.known(),
      software: buildOf(deps.config),
    });
  }

  /** Returns the status of the Merkle index: known damage, the last check and the last reindex. */
  async tree(): Promise<TreeStatus> {
    const { barrier } = this.#dr.deps;
    const reindex = this.#parts.reindexer.status();
    const { ledger } = barrier;
    return treeStatus({
      ledger,
      isDamaged: ledger.integrity.isDamaged,
      lastCheck: await barrier.read(lastCheck),
      reindex,
    });
  }

  /** The fields that `sys/health` adds. On a DR secondary they describe the link to its primary. */
  health(): Json {
    const { deps, state } = this.#dr;
    const { index } = deps.barrier.ledger.head();
    const view = state.view();
    return {
      ...(state.row().mode !== 'secondary' && index > 0 && { last_wal: index }),
      echo_duration_ms: Math.round(view.roundTripMs),
      clock_skew_ms: view.clockSkewMs,
      replication_primary_canary_age_ms: canaryAgeMs({ view, now: deps.env.clock.now() }),
    };
  }

  #readStored(isPrimary: boolean) {
    return this.#dr.deps.barrier.read(async (tx) => ({
      knownSecondaries: isPrimary ? (await listSecondaries(tx)).map(({ id }) => id) : [],
      promotion: await lastPromotion(tx),
      lastCheck: await lastCheck(tx),
    }));
  }
}
