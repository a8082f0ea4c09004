/** `merkle-check`, on request and once a day, so that corruption is found while the other copy still exists. */

import { putJson } from '../../../barrier/json-entry.ts';
import type { Signal } from '../../../base/env.ts';
import { orAborted } from '../../../base/scope.ts';
import type { Response } from '../../../logical/request.ts';
import { repairFromPrimary } from '../../dr/commands/repair.ts';
import type { Dr } from '../../dr/dr.ts';
import type { LastCheck } from '../../dr/facts/last-check.ts';
import { mustAllow } from '../../dr/role.ts';
import { CHECK_KEY } from '../../dr/rows.ts';
import { WARNING } from '../../dr/texts.ts';
import type { Performance } from '../../performance/performance.ts';
import { Tasks } from '../tasks.ts';
import { isCorrupted, merkleReport } from './merkle-report.ts';

const CHECK_INTERVAL_MS: number = 24 * 60 * 60 * 1000;

export class MerkleChecker {
  readonly #dr: Dr;
  readonly #performance: Performance;
  readonly #tasks: Tasks;

  constructor(dr: Dr, performance: Performance) {
    this.#dr = dr;
    this.#performance = performance;
    this.#tasks = new Tasks(dr.deps.env);
  }

  start(sealed: Signal): void {
    this.#tasks.start(sealed);
    this.#tasks.every(CHECK_INTERVAL_MS, {
      failure: ['error', 'the daily merkle check failed'],
      run: async (signal) => {
        const role = this.#dr.state.role();
        // A repair waits for the command lock, which sealing holds while it waits for this task.
        const replicates = role === 'primary' || role === 'secondary' || this.#performance.roles.running();
        if (replicates) await orAborted(this.check(), signal);
      },
    });
  }

  stop(): Promise<void> {
    return this.#tasks.stop();
  }

  /**
   * Recomputes the Merkle roots from the data while it is in use. A secondary that finds corruption repairs itself from its
   * primary (R6). A primary has no authoritative copy to repair from, and only reports it.
   */
  async check(): Promise<Response> {
    const { deps, state, log } = this.#dr;
    const { barrier } = deps;
    mustAllow(state.role(), 'merkle-check');
    // Sealing must not wait for a scan of all data. An aborted scan reads to its end, and its result is discarded.
    const result = await orAborted(barrier.ledger.verify(), state.signal());
    const corrupted = isCorrupted(result);
    const check = await this.record(corrupted);
    const report = merkleReport(result, barrier.ledger.head(), check.time);
    if (corrupted)
      log.write('error', 'merkle check found corruption in the stored data', {
        places: result.corrupted.length,
      });
    const repairing =
      corrupted && ((await repairFromPrimary(this.#dr)) || (await this.#repairShared(result.corrupted)));
    return {
      data: { merkle_corruption_report: report },
      ...(repairing && { warnings: [WARNING.selfRepair] }),
    };
  }

  /** Stores the result of a check of all data. A good one also ends the verification of a file copy. */
  async record(corrupted: boolean): Promise<LastCheck> {
    const { deps, state, copy } = this.#dr;
    const check: LastCheck = { time: deps.env.clock.now(), corrupted };
    await deps.barrier.transact(async (tx) => {
      putJson(tx, CHECK_KEY, check);
      // An initial sync is about to replace the data that was checked.
      if (!corrupted && state.role() !== 'bootstrapping') copy.clear(tx);
    });
    return check;
  }

  /**
   * On a performance secondary: rebuilds the Merkle index from the data as it is, so that the next comparison fetches every
   * damaged entry. The primary has no copy of a local entry, and a new index would hide its damage, so that is only reported.
   */
  async #repairShared(corrupted: readonly string[]): Promise<boolean> {
    const { deps, state } = this.#dr;
    const role = this.#performance.roles.running();
    if (role?.kind !== 'secondary' || role.follower === undefined) return false;
    if (!corrupted.every((path) => path.startsWith('shared/'))) return false;
    await orAborted(
      deps.barrier.ledger.reindex(() => undefined),
      state.signal(),
    );
    this.#performance.reindexed();
    return true;
  }
}
