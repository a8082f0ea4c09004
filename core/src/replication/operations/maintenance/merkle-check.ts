/**
 * Implements `merkle-check`: compares all data with the Merkle index, repairs what differs, and stores the result. Intact copies
 * come from the local storage, connected clusters, the WAL or backups. `ledger.member` is set only on a Raft cluster, where it
 * reaches the other nodes.
 */

import { backoffMs } from '@holdfast/api/retry';
import { Mutex } from '../../../base/mutex.ts';
import { orAborted } from '../../../base/scope.ts';
import type { Response } from '../../../model/logical/request.ts';
import { putJson } from '../../../storage/barrier/json-entry.ts';
import { repairFromPrimary } from '../../dr/commands/repair.ts';
import type { Dr } from '../../dr/dr.ts';
import type { LastCheck } from '../../dr/facts/last-check.ts';
import { mustAllow } from '../../dr/role.ts';
import { CHECK_KEY } from '../../dr/rows.ts';
import { WARNING } from '../../skeleton/texts.ts';
import type { DamageRepairer } from './damage-repairer.ts';
import { isCorrupted, merkleReport } from './merkle-report.ts';

/** Each round compares all data. Another round follows only if the last one repaired something. */
const ROUNDS_MAX = 8;
/** The pause before all sources are tried again. It doubles from this minimum up to the maximum. */
const SEARCH_PAUSE_MS_MIN = 30_000;
const SEARCH_PAUSE_MS_MAX = 3_600_000;
/**
 * How long to wait for the other Raft nodes, which throttle their scrubs: `ms`, and `factor` times the duration of this node's
 * check.
 */
const MEMBERS_WAIT = { ms: 15_000, factor: 8 } as const;
const NAMED_ENTRIES_MAX = 100;

export class MerkleChecker {
  readonly #dr: Dr;
  readonly #repairer: DamageRepairer;
  readonly #mutex = new Mutex();
  /** The last result that this node stored. */
  #wasCorrupted = false;
  #lastSearch = { monotonic: 0, retries: 0 };

  constructor(dr: Dr, repairer: DamageRepairer) {
    this.#dr = dr;
    this.#repairer = repairer;
  }

  /** Runs the check. The report shows what was found, and the scrubber repairs it afterwards. */
  async check(): Promise<Response> {
    const { deps, state } = this.#dr;
    const { ledger } = deps.barrier;
    mustAllow(state.role(), 'merkle-check');
    const [begun, members] = [deps.env.clock.monotonic(), ledger.member?.checkAll()];
    // Sealing must not wait for a scan of all data. An aborted scan reads to its end, and its result is discarded.
    const result = await orAborted(ledger.verify(), state.signal());
    const corrupted = isCorrupted(result);
    const named = ledger.integrity.findings().flatMap(({ key }) => key ?? []);
    if (corrupted) ledger.integrity.requestRepair();
    const check = await this.record(corrupted);
    const report = merkleReport(result, ledger.head(), check.time);
    const waitMs = MEMBERS_WAIT.ms + MEMBERS_WAIT.factor * (deps.env.clock.monotonic() - begun);
    const nodes = await members?.(waitMs, state.signal());
    const warnings = [
      ...(corrupted ? [this.#repairer.hasPrimary ? WARNING.selfRepair : WARNING.repair] : []),
      ...(Object.values(nodes ?? {}).some((node) => node !== 'intact') ? [WARNING.raftNodes] : []),
    ];
    return {
      data: {
        merkle_corruption_report: report,
        ...(corrupted && { damaged_entries: named.slice(0, NAMED_ENTRIES_MAX).sort() }),
        ...(nodes && { raft_nodes: nodes }),
      },
      ...(warnings.length > 0 && { warnings }),
    };
  }

  /** Repairs the data as far as intact copies exist, and the stored index. `Ledger.integrity` has the remaining damage. */
  async repair(): Promise<void> {
    const { ledger } = this.#dr.deps.barrier;
    await this.#mutex.run(async () => {
      await this.#repairData();
      if (this.#awaitsCopy()) return;
      await ledger.repairIndex(() => undefined);
      await this.record(ledger.integrity.isDamaged);
    });
    await this.#resyncIfUnlocated();
  }

  /** Repairs the data like `repair`, but not the stored Merkle index. */
  repairData(): Promise<void> {
    return this.#mutex.run(() => this.#repairData());
  }

  /** Searches again for intact copies of the entries that are still damaged. Once none is damaged, it checks all data again. */
  async retry(): Promise<void> {
    const { ledger } = this.#dr.deps.barrier;
    if (!this.#wasCorrupted) return;
    const monotonic = this.#dr.deps.env.clock.monotonic();
    const { retries } = this.#lastSearch;
    const isDue =
      monotonic - this.#lastSearch.monotonic >= backoffMs(retries, SEARCH_PAUSE_MS_MIN, SEARCH_PAUSE_MS_MAX);
    if (isDue) this.#lastSearch = { monotonic, retries: retries + 1 };
    await this.#mutex.run(() => (isDue ? this.#repairer.fromAnywhere() : this.#repairer.fromPeers()));
    if (!ledger.integrity.isDamaged && !ledger.repairing()) await this.repair();
  }

  /** Stores the result of a check of all data. A clean result also ends the verification of a file copy. */
  async record(corrupted: boolean): Promise<LastCheck> {
    const { deps, state, copy } = this.#dr;
    const check = { time: deps.env.clock.now(), corrupted };
    if (this.#awaitsCopy()) return check;
    this.#wasCorrupted ||= corrupted;
    await deps.barrier.transact(async (tx) => {
      putJson(tx, CHECK_KEY, check);
      // An initial sync is about to replace the data that was checked.
      if (!corrupted && state.role() !== 'bootstrapping') copy.clear(tx);
    });
    this.#wasCorrupted = corrupted;
    return check;
  }

  async #repairData(): Promise<void> {
    const { deps, log, observer } = this.#dr;
    const { ledger } = deps.barrier;
    const { integrity } = ledger;
    if (this.#awaitsCopy()) return;
    // First repair the entries that are already known to be damaged, because a client may be waiting for them.
    await this.#repairer.fromPeers();
    for (let round = 1; ; round++) {
      await ledger.verify();
      if (!integrity.isDamaged || this.#awaitsCopy()) return;
      if (round === 1) {
        log.write('error', 'merkle check found corruption in the stored data', { entries: integrity.count });
        observer.event('damage-found', 'error', 'The stored data is damaged.');
        await this.record(true);
      }
      if (round === ROUNDS_MAX || (await this.#repairer.fromAnywhere()) === 0) break;
    }
    this.#lastSearch = { monotonic: deps.env.clock.monotonic(), retries: 0 };
    if (integrity.isDamaged)
      log.write('error', 'found no intact copy of the damaged data; retrying', { entries: integrity.count });
  }

  /**
   * Whether this node is waiting for a copy from another Raft node. The cluster's data is then intact, and no effect of this
   * node's damage may reach the Raft log.
   */
  #awaitsCopy(): boolean {
    return this.#dr.deps.barrier.ledger.member?.awaitsCopy() === true;
  }

  /**
   * Resyncs if the damage cannot be located, because without hashes no single entry can be fetched. A resync prevents a
   * promotion, so it starts only while the primary is reachable.
   */
  async #resyncIfUnlocated(): Promise<void> {
    const { deps, state } = this.#dr;
    const { isUnlocated, isIndexLost } = deps.barrier.ledger.integrity;
    if ((isUnlocated || isIndexLost) && state.view().connection === 'ready' && !this.#awaitsCopy())
      await repairFromPrimary(this.#dr);
  }
}
