/**
 * The initial sync of a new performance secondary. A new cluster is built beside the old data: its own keyring and WAL under
 * the primary's root key, and the set's entries. When the Merkle roots match, one commit swaps them (R14). Until then the old
 * data is intact and read-only. After a crash the sync starts again.
 */

import { messageOf } from '@holdfast/api/values';
import { type Bytes, wipe } from '../../../base/bytes.ts';
import type { Log, Signal } from '../../../base/env.ts';
import { RECONNECT_MS_MAX } from '../../../base/limits.ts';
import { badRequest, Fault, Refusal } from '../../../base/refusal.ts';
import { createScope, orAborted, type Scope } from '../../../base/scope.ts';
import { storeSplit } from '../../../model/mounts/layout.ts';
import { mountSet, storeHeldMounts } from '../../../model/mounts/mount-set.ts';
import type { BarrierControl } from '../../../storage/barrier/barrier.ts';
import type { Ledger } from '../../../storage/ledger/ledger.ts';
import { carryOwnRows } from '../../dr/secondary/carry-own-rows.ts';
import { RefusedByPrimary } from '../../link/dial.ts';
import { dialAddress } from '../../link/enroll/address.ts';
import { loadPair } from '../../link/enroll/credentials.ts';
import { openBox } from '../../link/enroll/sealed-box.ts';
import type { PrimaryLink } from '../../link/primary-link.ts';
import { hasAutoSeal, sealRowsFor } from '../../skeleton/own-seal.ts';
import { putOwn } from '../../skeleton/rows.ts';
import { REPLICATION_TEXT } from '../../skeleton/texts.ts';
import { noteStagedRows, requestPurge } from '../../sync/purge.ts';
import { NotConverging } from '../../sync/run.ts';
import type { ChangeRole, PerformanceDeps } from '../deps.ts';
import {
  type BootstrapRow,
  loadFormerFilter,
  storeAppliedFilter,
  storeDisabled,
  storeRole,
} from '../rows.ts';
import { PERFORMANCE_TEXT } from '../texts.ts';
import { Applier } from './applier.ts';
import { connect, type Member, NOTHING_FOLLOWED } from './connect.ts';
import { PerformanceFollower } from './follower.ts';

/**
 * Wipe the key after use. `link` has the addresses that the primary advertises, which include those of its DR secondaries.
 * Refusal 400 when this cluster's seal could not open the set's data.
 */
export async function fetchRootKey(
  deps: PerformanceDeps,
  member: Member,
  signal: Signal,
): Promise<{ readonly rootKey: Bytes; readonly link: PrimaryLink }> {
  const { channel, welcome } = await connect(deps, member, NOTHING_FOLLOWED, signal, { wantsRootKey: true });
  channel.close();
  if (welcome.strict && !hasAutoSeal(deps.seal)) throw badRequest(REPLICATION_TEXT.strictNeedsAutoSeal);
  const rootKey = openBox(deps.env.crypto, loadPair(member.link.packageKey), 'bootstrap', welcome.rootKey);
  if (rootKey === undefined) throw new Fault('the root key could not be decrypted');
  const knownAddresses = welcome.addresses.flatMap((advertised) => dialAddress(advertised) ?? []);
  return { rootKey, link: { ...member.link, knownAddresses } };
}

export class Bootstrap {
  readonly kind = 'bootstrapping';
  readonly row: BootstrapRow;
  readonly #deps: PerformanceDeps;
  readonly #change: ChangeRole;
  readonly #log: Log;
  readonly #scope: Scope = createScope();
  #follower: PerformanceFollower | undefined;
  #problem: string | undefined;

  constructor(deps: PerformanceDeps, row: BootstrapRow, change: ChangeRole) {
    this.row = row;
    this.#deps = deps;
    this.#change = change;
    this.#log = deps.env.log.named('replication');
  }

  get follower(): PerformanceFollower | undefined {
    return this.#follower;
  }

  get problem(): string | undefined {
    return this.#follower?.problem ?? this.#problem;
  }

  async start(): Promise<void> {
    // A write that was acknowledged now would be lost in the swap.
    await this.#deps.barrier.ledger.freeze(new Refusal(503, REPLICATION_TEXT.bootstrapping));
    this.#scope.run(
      (signal) => this.#run(signal),
      (error) => this.#log.write('error', 'the initial sync stopped', { error: String(error) }),
    );
  }

  async stop(): Promise<void> {
    await this.#scope.end();
    this.#deps.barrier.ledger.resume();
  }

  async #run(signal: Signal): Promise<void> {
    for (;;) {
      try {
        return await this.#attempt(signal);
      } catch (error) {
        if (signal.aborted) return;
        this.#follower = undefined;
        this.#problem = messageOf(error);
        if (isFinal(error)) return this.#abandon(error);
        this.#log.write('warn', 'could not finish the initial sync; retrying', { error: this.#problem });
      }
      await this.#deps.env.timers.sleep(RECONNECT_MS_MAX, signal);
    }
  }

  async #attempt(signal: Signal): Promise<void> {
    const { barrier, seal } = this.#deps;
    const { rootKey } = await fetchRootKey(this.#deps, this.row, signal);
    // The embedded store stages a folder, which is deleted whole.
    const hasDiscarded =
      barrier.ledger.fileCopies() === undefined && (await barrier.transact(noteStagedRows));
    const staged = await barrier.ledger.stage();
    const beside = barrier.over(staged);
    const release = async (isAdopted: boolean) => {
      beside.seal();
      wipe(rootKey);
      if (!isAdopted) await barrier.ledger.discard(staged);
    };
    try {
      await this.#copy(beside, rootKey, signal);
      if (hasDiscarded) await beside.transact(noteStagedRows);
      // The key service is called before the role change, which holds all requests.
      await putOwn(staged, await sealRowsFor(seal, rootKey, signal));
    } catch (error) {
      await release(false);
      throw error;
    }
    // The role change stops this role and waits for its task, so the staged data is the change's from here on.
    const swap = { isAdopted: false };
    const changed = this.#change(
      'initial synchronization finished',
      () => !signal.aborted,
      () => this.#swap(beside, staged, rootKey, swap),
    ).finally(() => release(swap.isAdopted));
    await orAborted(changed, signal);
  }

  async #copy(beside: BarrierControl, rootKey: Bytes, signal: Signal): Promise<void> {
    const deps = this.#deps;
    const { setId, memberId } = this.row;
    const storeLink = (link: PrimaryLink) =>
      beside.transact(async (tx) => storeRole(tx, { mode: 'secondary', setId, memberId, link }));
    const formerFilter = await deps.barrier.read((tx) => loadFormerFilter(tx, setId));
    const prepare: Parameters<BarrierControl['initialize']>[1] = async (tx) => {
      beside.followSet(tx);
      storeHeldMounts(tx, mountSet('only', []));
      storeSplit(tx);
      if (formerFilter !== undefined) storeAppliedFilter(tx, formerFilter);
      await deps.performanceHooks?.prepareSecondary(tx);
    };
    await beside.initialize(rootKey, prepare, deps.identity(setId).clusterId);
    await storeLink(this.row.link);
    const copying = createScope(signal);
    const verified = () => void copying.end();
    const applier = await Applier.load(beside);
    this.#follower = new PerformanceFollower(
      { deps, barrier: beside, applier, storeLink, verified, givesUp: true },
      this.row,
    );
    await this.#follower.run(copying.signal).catch((error: unknown) => {
      if (!copying.signal.aborted) throw error;
    });
    if (signal.aborted) throw signal.reason;
    if (applier.hasCopiedUnheld)
      await beside.transact(async (tx) => requestPurge(tx, beside.ledger.head().index));
  }

  async #swap(beside: BarrierControl, staged: Ledger, rootKey: Bytes, swap: { isAdopted: boolean }) {
    const { barrier, dr } = this.#deps;
    if (dr.mode() !== 'disabled') {
      this.#logAbandoned(PERFORMANCE_TEXT.drEnabled);
      return barrier.transact(storeDisabled);
    }
    await carryOwnRows(barrier, beside);
    await barrier.ledger.adopt(staged);
    swap.isAdopted = true;
    barrier.seal();
    await barrier.unseal(rootKey);
    this.#log.write('info', "initial sync finished; the primary's data has replaced this cluster's own");
  }

  #abandon(error: unknown): Promise<void> {
    const { signal } = this.#scope;
    this.#logAbandoned(messageOf(error));
    const commit = () => this.#deps.barrier.transact(storeDisabled);
    return orAborted(
      this.#change('enabling as a secondary failed', () => !signal.aborted, commit),
      signal,
    );
  }

  #logAbandoned(error: string): void {
    this.#log.write('error', 'this cluster could not become a secondary; it keeps its own data', { error });
  }
}

function isFinal(error: unknown): boolean {
  if (error instanceof RefusedByPrimary) return error.isFinal;
  return error instanceof NotConverging || (error instanceof Refusal && error.status === 400);
}
