/**
 * A Raft member's scrub of its own store, whether sealed or not. It checks the entries against the Merkle index, the
 * cluster-local entries below `own/` (which are in no index) against their checksum, and the retained WAL against its hashes
 * (docs/decisions/0104-members-repair-themselves.md).
 *
 * All members may have inherited the same damage to `own/` or the WAL from the node that founded the cluster. So such damage
 * makes the store 'damaged' only while another member can give a better copy.
 */
import type { Env, Signal } from '../../base/env.ts';
import type { Jobs } from '../../base/jobs.ts';
import { Fault } from '../../base/refusal.ts';
import { orAborted } from '../../base/scope.ts';
import { DamagedData } from '../../storage/engine/engine.ts';
import { pagesOf } from '../../storage/ledger/integrity/scan.ts';
import { FIRST_SCRUB_MS, scrubPace } from '../../storage/ledger/integrity/scrub-pace.ts';
import { isIntact } from '../../storage/ledger/integrity/sum-check.ts';
import { decodeLogRow, type RowKeys } from '../../storage/ledger/layout/rows.ts';
import type { CheckStep } from '../../storage/ledger/ledger.ts';
import type { StoreStatus } from '../../storage/ledger/member/store-status.ts';
import type { StateMachine } from '../../storage/ledger/state-machine.ts';
import type { CheckRequests } from './check-requests.ts';
import { startJob } from './jobs.ts';
import type { LocalStore } from './local-store.ts';
import { isBalanced } from './own-sum.ts';
import type { Peers } from './peers.ts';
import { isSource } from './retention.ts';

export type ScrubDeps = {
  readonly env: Env;
  readonly local: LocalStore;
  readonly peers: Peers;
  readonly requests: CheckRequests;
};

/** The scrub state of one generation (a complete copy of the data on disk). */
type ScrubState = {
  readonly rows: RowKeys;
  /** On the monotonic clock. */
  ownDueAt: number;
  own: 'own-damaged' | 'own-intact' | undefined;
  /** The last damaged WAL entry; 0 for none, and undefined before a scrub. */
  hole: number | undefined;
};

/** Minimum pause between checks of `own/`. No read verifies these entries against a hash, and there are few. */
const OWN_PAUSE_MS_MIN = 15_000;

export class Scrub {
  readonly #deps: ScrubDeps;
  #known: ScrubState | undefined;
  #dueAt: number;
  /** The damage that was logged, until it is repaired. */
  #logged: { readonly rows: RowKeys; readonly entries: number } | undefined;

  constructor(deps: ScrubDeps) {
    this.#deps = deps;
    this.#dueAt = deps.env.clock.monotonic() + FIRST_SCRUB_MS;
  }

  /** The state of the data outside the Merkle index: `own/` and the retained WAL. */
  get unindexed(): StoreStatus['unindexed'] {
    const { own, hole } = this.#current();
    return own === 'own-intact' && hole !== undefined && !this.#hasHole() ? 'intact' : own;
  }

  get isOwnDamaged(): boolean {
    return this.#current().own === 'own-damaged';
  }

  checkOwnSoon(): void {
    this.#current().ownDueAt = Number.NEGATIVE_INFINITY;
  }

  /** Why the store should be replaced. */
  damage(): string | undefined {
    const { local, peers } = this.#deps;
    const { integrity, content } = local.machine;
    if (integrity.isIndexLost) return 'the Merkle root of this node differs from that of the cluster';
    if (integrity.isDamaged || local.store.isDamaged(content.rows.generation))
      return 'the stored data of this node is damaged';
    const others = () =>
      peers
        .list()
        .filter(isSource)
        .map(({ status }) => status?.unindexed);
    if (this.isOwnDamaged && others().some((other) => other === 'own-intact' || other === 'intact'))
      return 'a cluster-local entry of this node is damaged';
    return this.#hasHole() && others().includes('intact')
      ? 'an old WAL entry of this node is damaged'
      : undefined;
  }

  /** Starts the checks that are due. Called at each tick while the store follows the Raft log. */
  startDue(jobs: Jobs): void {
    const { env, local, requests } = this.#deps;
    const { integrity, reads, content } = local.machine;
    const now = env.clock.monotonic();
    this.#logChange();
    if (now >= this.#current().ownDueAt)
      startJob(jobs, 'own', (signal) => orAborted(this.#checkOwn(false, signal), signal));
    const isDue = now >= this.#dueAt || (reads && integrity.isCheckRequested);
    if (requests.pending().length > 0 || (isDue && !content.repairing && !integrity.isDamaged))
      startJob(jobs, 'scrub', (signal) => orAborted(this.#scrub(signal), signal));
  }

  async #scrub(signal: Signal): Promise<void> {
    const { env, local, requests } = this.#deps;
    const { machine } = local;
    const { integrity, reads } = machine;
    const [known, asked] = [this.#current(), requests.pending()];
    const pace = scrubPace(env, () => asked.length > 0, signal);
    const step: CheckStep = async (checked, total) => {
      await pace.step(checked, total);
      if (machine.failure !== undefined || known !== this.#current())
        throw new Fault('the data or the role of this node changed meanwhile');
      if (asked.length === 0 && requests.pending().length > 0) throw new Fault('a new check was requested');
    };
    // On the active node (where `reads` is false) the `Vault` instance scrubs the entries, because it has further sources for
    // their repair. There, check them only for another member's request.
    if (!integrity.isDamaged && (reads || asked.some((id) => id !== requests.wanted))) {
      const recordPass = reads ? integrity.beginCheck() : undefined;
      const isWhole = await isIntact(machine, step);
      await step(0, 0);
      if (!isWhole) integrity.report();
      else if (machine.reads) recordPass?.({ adoptedAt: 0 });
    }
    if (asked.length > 0) await this.#checkOwn(true, signal);
    if (!integrity.isDamaged) known.hole = await lastDamagedWalIndex(machine, step);
    this.#dueAt = env.clock.monotonic() + pace.pauseMs();
    requests.answer(asked, this.damage() === undefined && !this.isOwnDamaged);
  }

  async #checkOwn(isAwaited: boolean, signal: Signal): Promise<void> {
    const { env, local } = this.#deps;
    const known = this.#current();
    const pace = scrubPace(env, () => isAwaited, signal);
    const isWhole = isBalanced(await local.ownBalance(() => pace.step(0, 0)));
    if (known !== this.#current()) return;
    if (!isWhole && !this.isOwnDamaged)
      env.log.write('error', 'the cluster-local entries of this node do not match their checksum');
    known.own = isWhole ? 'own-intact' : 'own-damaged';
    known.ownDueAt = env.clock.monotonic() + pace.pauseMs(OWN_PAUSE_MS_MIN);
  }

  #hasHole(): boolean {
    const { oldest, head } = this.#deps.local.machine.content;
    const { hole = 0 } = this.#current();
    return hole >= oldest && hole <= head.index;
  }

  #current(): ScrubState {
    const { rows } = this.#deps.local.machine.content;
    if (this.#known?.rows !== rows)
      this.#known = { rows, ownDueAt: Number.NEGATIVE_INFINITY, own: undefined, hole: undefined };
    return this.#known;
  }

  #logChange(): void {
    const { env, local } = this.#deps;
    const { content, integrity } = local.machine;
    const reason = this.damage();
    if (this.#logged !== undefined && this.#logged.rows !== content.rows) {
      env.metrics.increment('vault.storage.repaired_entries', this.#logged.entries);
      this.#logged = undefined;
    }
    if (reason === undefined) this.#logged = undefined;
    if (reason === undefined || this.#logged !== undefined) return;
    this.#logged = { rows: content.rows, entries: Math.max(1, integrity.count) };
    env.log.write(
      'error',
      'the data of this node is damaged, and is repaired from the other Raft nodes; check the disk',
      { reason },
    );
  }
}

/** The index of the last retained WAL entry that is damaged, or 0. */
async function lastDamagedWalIndex(machine: StateMachine, step: CheckStep): Promise<number> {
  const { engine, sha256 } = machine;
  const { rows, oldest, head } = machine.content;
  let [hole, index] = [0, oldest - 1];
  try {
    for await (const page of pagesOf(engine, rows.log, false, rows.logRow(oldest))) {
      for (const { key, value } of page) {
        index = rows.indexOfLogRow(key);
        if (decodeLogRow(index, value, sha256) === undefined) hole = index;
      }
      if (index >= head.index) break;
      await step(index - oldest, head.index - oldest);
    }
  } catch (error) {
    if (!(error instanceof DamagedData)) throw error;
    hole = index + 1;
  }
  // Wait for pending commits, so that an entry which a truncation has just removed is not taken for damage.
  await machine.settled();
  return hole;
}
