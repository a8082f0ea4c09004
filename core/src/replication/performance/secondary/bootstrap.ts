/**
 * The initial sync of a performance secondary. It builds the new data in a staged ledger, beside this cluster's own, and swaps
 * the two at the end:
 *
 *   1  copy the shared entries in key order, under the paths filter (`row-receiver.ts`)
 *   2  add this cluster's own keyring under the primary's root key, and begin its WAL
 *   3  follow the primary with a Merkle sync, which copies what has changed since, until the Merkle roots match
 */

import { messageOf } from '@holdfast/api/values';
import type { Bytes } from '../../../base/bytes.ts';
import type { Signal } from '../../../base/env.ts';
import { Fault, Refusal } from '../../../base/refusal.ts';
import { createScope } from '../../../base/scope.ts';
import { openBox } from '../../../base/sealed-box.ts';
import { storeSplit } from '../../../model/mounts/layout.ts';
import { includesMount, mountSet, storeHeldMounts } from '../../../model/mounts/mount-set.ts';
import { type BarrierControl, SET_KEYRING_KEY } from '../../../storage/barrier/barrier.ts';
import type { Tx } from '../../../storage/barrier/store.ts';
import type { Ledger } from '../../../storage/ledger/ledger.ts';
import { dialAddress } from '../../link/enroll/address.ts';
import { loadPair } from '../../link/enroll/credentials.ts';
import type { PrimaryLink } from '../../link/primary-link.ts';
import { Bootstrap, type Swap, Unopenable } from '../../skeleton/bootstrap.ts';
import { hasAutoSeal } from '../../skeleton/own-seal.ts';
import { REPLICATION_TEXT } from '../../skeleton/texts.ts';
import { noteStagedRows, requestPurge } from '../../sync/purge.ts';
import type { ChangeRole, PerformanceDeps } from '../deps.ts';
import {
  type BootstrapRow,
  DISABLED,
  loadFormerFilter,
  storeAppliedFilter,
  storeProgress,
  storeRole,
} from '../rows.ts';
import { PERFORMANCE_TEXT } from '../texts.ts';
import { Applier } from './applier.ts';
import { ChangeReceiver } from './change-receiver.ts';
import { connect, followedIn, type Member, NOTHING_FOLLOWED } from './connect.ts';
import { type FollowerParts, PerformanceFollower } from './follower.ts';
import type { Contact, PerformanceReceiver } from './receiver.ts';
import { RowCopyState, RowReceiver } from './row-receiver.ts';

/**
 * Fetches the primary's root key; wipe it after use. The returned `link` has the addresses that the primary advertises, including
 * those of its DR secondaries. Refusal 400 when this cluster's seal could not open the replication set's data.
 */
export async function fetchRootKey(
  deps: PerformanceDeps,
  member: Member,
  signal: Signal,
): Promise<{ readonly rootKey: Bytes; readonly link: PrimaryLink }> {
  const { channel, welcome } = await connect(deps, member, NOTHING_FOLLOWED, signal, { wantsRootKey: true });
  channel.close();
  if (welcome.strict && !hasAutoSeal(deps.seal)) throw new Unopenable();
  const rootKey = openBox(deps.env.crypto, loadPair(member.link.packageKey), 'bootstrap', welcome.rootKey);
  if (rootKey === undefined) throw new Fault('the root key could not be decrypted');
  const knownAddresses = welcome.addresses.flatMap((advertised) => dialAddress(advertised) ?? []);
  return { rootKey, link: { ...member.link, knownAddresses } };
}

export class PerformanceBootstrap extends Bootstrap {
  readonly #deps: PerformanceDeps;
  readonly #change: ChangeRole;
  /** The stored role with the primary's latest address and credentials. Changes are stored only with the new role. */
  #row: BootstrapRow;
  #copied: RowCopyState | undefined;
  #follower: PerformanceFollower | undefined;
  #problem: string | undefined;

  constructor(deps: PerformanceDeps, row: BootstrapRow, change: ChangeRole) {
    super(deps, createScope());
    this.#deps = deps;
    this.#change = change;
    this.#row = row;
  }

  get row(): BootstrapRow {
    return this.#row;
  }

  get follower(): PerformanceFollower | undefined {
    return this.#follower;
  }

  get problem(): string | undefined {
    return this.#follower === undefined ? this.#problem : this.#follower.problem;
  }

  override async start(): Promise<void> {
    await this.#deps.barrier.ledger.freeze(new Refusal(503, REPLICATION_TEXT.bootstrapping));
    await super.start();
  }

  override async stop(): Promise<void> {
    await super.stop().finally(() => this.#deps.barrier.ledger.resume());
  }

  protected override async fetchRootKey(signal: Signal): Promise<Bytes> {
    return (await fetchRootKey(this.#deps, this.#row, signal)).rootKey;
  }

  /** Each step reconnects and resumes by itself. After any other failure the staged data is of no use. */
  protected override async copy(signal: Signal, rootKey: Bytes): Promise<Ledger> {
    const { barrier } = this.#deps;
    const resumed = this.staged.ledger && this.#copied;
    const staged = this.staged.ledger ?? this.staged.hold(await barrier.ledger.stage());
    const stagedBarrier = barrier.over(staged);
    try {
      if (resumed) await stagedBarrier.unseal(rootKey);
      await this.#copyDifferences(
        stagedBarrier,
        resumed ?? (await this.#copyRows(stagedBarrier, rootKey, signal)),
        signal,
      );
      return staged;
    } catch (error) {
      await this.staged.discard();
      throw error;
    } finally {
      stagedBarrier.seal();
    }
  }

  protected override finish(swap: Swap): Promise<void> {
    const { barrier, dr, performanceHooks } = this.#deps;
    return this.#change(swap.reason, swap.claim, async () => {
      if (dr.mode() !== 'disabled') {
        this.logAbandoned(PERFORMANCE_TEXT.drEnabled);
        return barrier.transact(async (tx) => storeRole(tx, DISABLED));
      }
      const becomeSecondary = async (tx: Tx) => {
        storeRole(tx, { ...this.#row, mode: 'secondary' });
        await performanceHooks?.prepareSecondary(tx);
      };
      await swap.prepare((staged) => staged.transact(becomeSecondary));
      await swap.commit();
      await swap.reopen();
    });
  }

  protected override abandon(reason: string, isDue: () => boolean): Promise<void> {
    return this.#change(reason, isDue, () =>
      this.#deps.barrier.transact(async (tx) => storeRole(tx, DISABLED)),
    );
  }

  protected override failed(error: unknown): void {
    this.#follower = undefined;
    this.#problem = messageOf(error);
  }

  async #copyRows(stagedBarrier: BarrierControl, rootKey: Bytes, signal: Signal): Promise<RowCopyState> {
    const deps = this.#deps;
    const [{ barrier }, { ledger }, { setId }] = [deps, stagedBarrier, this.#row];
    // The embedded store stages a folder, which is deleted whole.
    const hasDiscarded =
      barrier.ledger.fileCopies() === undefined && (await barrier.transact(noteStagedRows));
    const copied = new RowCopyState(
      this.#copied?.filter ?? (await barrier.read((tx) => loadFormerFilter(tx, setId))),
    );
    this.#copied = copied;
    await ledger.beginRepair();
    await this.#follow(
      'copying the entries',
      async () => copied.followed,
      (contact, done) => new RowReceiver(contact, ledger, copied, done),
      signal,
    );
    if (copied.isLost) throw new Fault('the primary has lost writes that were already copied');
    if (copied.isRotated) throw new Fault(REPLICATION_TEXT.rotatedMeanwhile);
    await ledger.settle(ledger.head());

    const prepare = async (tx: Tx) => {
      stagedBarrier.followSet(tx);
      storeHeldMounts(tx, mountSet('only', []));
      storeSplit(tx);
      storeAppliedFilter(tx, copied.filter);
      if (hasDiscarded) await noteStagedRows(tx);
    };
    await stagedBarrier.initialize(rootKey, prepare, deps.identity(setId).clusterId);
    const { keyring, progress } = copied;
    if (keyring !== undefined)
      await stagedBarrier.replicate([{ key: SET_KEYRING_KEY, value: keyring }], (tx) =>
        storeProgress(tx, progress),
      );
    return copied;
  }

  async #copyDifferences(barrier: BarrierControl, copied: RowCopyState, signal: Signal): Promise<void> {
    const applier = await Applier.load(barrier, {
      around({ writes }, commit) {
        copied.note(writes);
        return commit();
      },
    });
    await this.#follow(
      'comparing the Merkle indexes',
      () => followedIn(barrier),
      (contact, synced) => new ChangeReceiver(contact, { barrier, applier, synced }),
      signal,
    );
    // The files still hold the data of a mount that a filter has removed meanwhile.
    if ([...copied.mounts].some((uuid) => !includesMount(applier.held, uuid)))
      await barrier.transact(async (tx) => requestPurge(tx, barrier.ledger.head().index));
  }

  /** Follows the primary until a receiver is `done`. */
  async #follow(
    purpose: string,
    followed: FollowerParts['followed'],
    receiverOf: (contact: Contact, done: () => void) => PerformanceReceiver,
    signal: Signal,
  ): Promise<void> {
    this.#deps.env.log.named('replication').write('info', `initial sync: ${purpose}, on a new connection`);
    const step = createScope(signal);
    const receiver = (contact: Contact) => receiverOf(contact, () => void step.end());
    const storeLink = async (link: PrimaryLink) => {
      this.#row = { ...this.#row, link };
    };
    const parts = { deps: this.#deps, followed, receiver, storeLink, givesUp: true };
    this.#follower = new PerformanceFollower(parts, this.#row);
    await this.#follower.run(step.signal).finally(() => step.end());
    if (signal.aborted) throw signal.reason;
  }
}
