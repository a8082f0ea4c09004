/**
 * The `reindex` command: repairs damaged entries, then rebuilds the Merkle tree in the background. Only with `force` does it
 * adopt the damage that remains, that is, accept the damaged data as the cluster's state.
 */

import type { ReindexStatus } from '@holdfast/api/dr-status';
import type { Signal } from '../../../base/env.ts';
import { Jobs } from '../../../base/jobs.ts';
import { parseBuiltinUuid } from '../../../base/namespace.ts';
import { badRequest } from '../../../base/refusal.ts';
import { orAborted } from '../../../base/scope.ts';
import { Wakeup } from '../../../base/wakeup.ts';
import type { Response } from '../../../model/logical/request.ts';
import { noteAdoption } from '../../dr/adopted-damage.ts';
import type { Dr } from '../../dr/dr.ts';
import { mustAllow } from '../../dr/role.ts';
import { keyringOf } from '../../dr/stranded/own-writes.ts';
import { TEXT } from '../../dr/texts.ts';
import type { Performance } from '../../performance/performance.ts';
import { accepted } from '../../skeleton/commands.ts';
import { WARNING } from '../../skeleton/texts.ts';
import type { MerkleChecker } from './merkle-check.ts';

/** `isDamaged` is undefined until the data is checked and repaired. */
type Progress = { done: number; total: number; isDamaged?: boolean; refusal?: string | undefined };

/** How long the request waits for the check of the data. After that only the status shows a refusal. */
const CHECK_WAIT_MS = 3000;

/** Vault's values of the stage gauge. */
const STAGE = { building: 2, done: 0 } as const;

export class Reindexer {
  readonly #dr: Pick<Dr, 'deps' | 'log' | 'state' | 'roles'>;
  readonly #performance: Pick<Performance, 'reindexed'>;
  readonly #jobs: Jobs;
  readonly #merkle: MerkleChecker;
  readonly #waiters: Wakeup;
  #refusal: string | undefined;
  #running: Progress | undefined;
  /** Unix seconds of the last success; 0 for never. */
  #lastFinished = 0;

  constructor(
    dr: Pick<Dr, 'deps' | 'log' | 'state' | 'roles'>,
    performance: Pick<Performance, 'reindexed'>,
    merkle: MerkleChecker,
  ) {
    this.#merkle = merkle;
    this.#waiters = new Wakeup(dr.deps.env.timers);
    this.#dr = dr;
    this.#performance = performance;
    this.#jobs = new Jobs(dr.deps.env, 'replication');
  }

  start(sealed: Signal): void {
    this.#jobs.start(sealed);
  }

  stop(): Promise<void> {
    return this.#jobs.stop();
  }

  /** Starts a reindex unless one is running. */
  async reindex(force: boolean): Promise<Response> {
    const progress: Progress = { done: 0, total: 0 };
    const hasStarted = await this.#dr.roles.command(async () => {
      mustAllow(this.#dr.state.role(), 'reindex');
      if (this.#running !== undefined) return false;
      this.#jobs.once({
        name: 'reindex',
        failure: ['error', 'reindex failed'],
        run: (signal) => this.#run(progress, force, signal),
      });
      return true;
    });
    if (!hasStarted) return accepted(TEXT.reindexRuns);
    await this.#waiters.until(
      () => progress.isDamaged !== undefined || this.#running !== progress,
      CHECK_WAIT_MS,
    );
    if (progress.refusal !== undefined) throw badRequest(progress.refusal);
    return accepted(WARNING.reindex, progress.isDamaged ? WARNING.reindexAdopts : undefined);
  }

  status(): ReindexStatus {
    const running = this.#running;
    return {
      last_reindex_epoch: String(this.#lastFinished),
      ...(this.#refusal !== undefined &&
        this.#dr.deps.barrier.ledger.integrity.isDamaged && { last_reindex_error: this.#refusal }),
      ...(running && {
        reindex_in_progress: true,
        reindex_stage: 'building',
        reindex_building_progress: running.done,
        reindex_building_total: running.total,
      }),
    };
  }

  async #run(progress: Progress, force: boolean, signal: Signal): Promise<void> {
    const { env, barrier } = this.#dr.deps;
    this.#running = progress;
    env.metrics.gauge('vault.core.replication.reindex_stage', STAGE.building);
    try {
      await orAborted(this.#merkle.repairData(), signal);
      progress.isDamaged = barrier.ledger.integrity.isDamaged;
      progress.refusal = progress.isDamaged ? this.#whyNotAdopt(force) : undefined;
      this.#refusal = progress.refusal;
      this.#waiters.wake();
      if (progress.refusal !== undefined) throw badRequest(progress.refusal);
      const report = (done: number, total: number) => {
        progress.done = done;
        progress.total = total;
        env.metrics.gauge('vault.core.replication.build_progress', done);
        env.metrics.gauge('vault.core.replication.build_total', total);
      };
      await orAborted(progress.isDamaged ? this.#adopt(report) : barrier.ledger.repairIndex(report), signal);
      await orAborted(this.#merkle.retry(), signal);
      this.#lastFinished = Math.floor(env.clock.now() / 1000);
      this.#dr.log.write('info', 'reindex finished', { entries: progress.total });
    } finally {
      this.#running = undefined;
      this.#waiters.wake();
      env.metrics.gauge('vault.core.replication.reindex_stage', STAGE.done);
    }
  }

  /**
   * Returns why the damage must not be adopted, if so. Every other Raft node would replace its data with a copy of the damaged
   * data.
   */
  #whyNotAdopt(force: boolean): string | undefined {
    if (this.#dr.deps.barrier.ledger.member?.untried().length) return TEXT.reindexMember;
    return force ? undefined : TEXT.reindexDamaged;
  }

  /**
   * Adopts the remaining damage. The adoption is recorded twice: before the reindex in case of a crash, and after it to cover the
   * writes made meanwhile.
   */
  async #adopt(report: (done: number, total: number) => void): Promise<void> {
    const { deps, log } = this.#dr;
    const { barrier } = deps;
    log.write('warn', 'adopting damaged data, as a forced reindex requested', {
      entries: barrier.ledger.integrity.count,
    });
    await noteAdoption(barrier);
    const keyring = await barrier.transact((tx) => keyringOf(barrier, tx));
    const open = keyring && barrier.openerOf(keyring);
    // A secret that does not decrypt could be neither written again nor deleted.
    await barrier.ledger.reindex(
      report,
      ({ key, value }) => isOfEngine(key) && open !== undefined && open(key, value) === undefined,
    );
    this.#performance.reindexed();
    await noteAdoption(barrier);
  }
}

/**
 * Whether `key` belongs to a secrets engine. Any other entry stays unreadable: without a policy or a mount table, a restriction
 * or more data would be lost.
 */
function isOfEngine(key: string): boolean {
  const uuid = /^\w+\/logical\/([^/]+)\//.exec(key)?.[1];
  return uuid !== undefined && parseBuiltinUuid(uuid) === undefined;
}
