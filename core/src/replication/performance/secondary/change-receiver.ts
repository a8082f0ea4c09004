/**
 * A performance secondary's work on one connection. The session's reader is the only writer of shared data, except for a root key
 * rotation, during which the primary sends no data, and for staged writes, whose commit runs between two frames.
 *
 * The primary first announces the mounts that it will send (the *offer*). It then streams changes, each with its WAL position (a
 * *mark*), and its Merkle root (a *check*). Writes that cannot be applied consistently yet are *staged*: stored aside. A Merkle
 * root that differs starts a Merkle sync. If it matches once the staged writes are included, they are applied. If the data itself
 * matches, the mounts that the primary sends are added to those that this cluster holds. So a mount appears only when all its
 * data is here.
 */

import { assert } from '../../../base/assert.ts';
import { type Bytes, EMPTY, toHex, utf8, wipe } from '../../../base/bytes.ts';
import type { Signal } from '../../../base/env.ts';
import { HEARTBEAT_MS, SYNC_ROUNDS_MAX } from '../../../base/limits.ts';
import { Mutex } from '../../../base/mutex.ts';
import { paceOf } from '../../../base/pace.ts';
import { Fault } from '../../../base/refusal.ts';
import type { Json } from '../../../model/logical/request.ts';
import {
  ALL_MOUNTS,
  complement,
  intersection,
  type MountSet,
  mountSet,
  sameMounts,
  union,
} from '../../../model/mounts/mount-set.ts';
import {
  type BarrierControl,
  type NextRootKey,
  SET_KEYRING_KEY,
  type StoredWrite,
} from '../../../storage/barrier/barrier.ts';
import { DamagedData } from '../../../storage/engine/engine.ts';
import {
  FilteredIndex,
  type IndexSnapshot,
  type Selection,
} from '../../../storage/ledger/merkle/filtered-index.ts';
import { MalformedFrame } from '../../link/frames/wire.ts';
import { AnnouncedHeads } from '../../skeleton/announced-heads.ts';
import { RisingIndex } from '../../skeleton/rising-index.ts';
import { rootKeyIdsOf } from '../../skeleton/root-key/entries.ts';
import { requestRootKey, type SendRootKeyRequest } from '../../skeleton/root-key/exchange.ts';
import { noteRotation, type RootKeyFollowerDeps, withRootKeyOf } from '../../skeleton/root-key/follower.ts';
import type { Session } from '../../skeleton/session.ts';
import { strandedRowsToSend } from '../../skeleton/stranded/rows.ts';
import { REPLICATION_TEXT } from '../../skeleton/texts.ts';
import { DifferenceCopy, type DifferenceTarget } from '../../sync/by-differences.ts';
import { mustFitCommits } from '../../sync/disk-space.ts';
import { NotConverging } from '../../sync/merkle-sync.ts';
import type { SyncProgress } from '../../sync/progress.ts';
import { unintendedDepartures } from '../departures/rows.ts';
import { mayLackFilter, timelineOf } from '../filters/gap.ts';
import { reportedFilters } from '../filters/lost-filters.ts';
import { selectionOf } from '../filters/selection.ts';
import type { Check, Frame, Mark, Mounts, Pong, Rotation } from '../protocol/frames.ts';
import { stalenessOf } from '../rows.ts';
import { filterStrandedSets } from '../stranded/apply-filter.ts';
import { StrandedWriteSaver } from '../stranded/saver.ts';
import type { Applier } from './applier.ts';
import { type CallOutcome, Calls } from './calls.ts';
import { type Contact, PerformanceReceiver } from './receiver.ts';
import { bytesOf } from './staged-writes.ts';

type Target = {
  /** During the initial sync, the barrier of the staged data. */
  readonly barrier: BarrierControl;
  readonly applier: Applier;
  /** Only during the initial sync: the Merkle roots have matched. */
  readonly synced?: () => void;
};

type AnnouncedMounts = {
  readonly mounts: MountSet;
  readonly selection: Selection;
  /** The Merkle index of all shared data here, except the mounts that the primary itself lacks. */
  readonly index: FilteredIndex;
  /** The primary has every shared mount, so its Merkle root covers whatever another primary has staged here. */
  readonly isWhole: boolean;
  /** Merkle syncs since the last match. */
  rounds: number;
};

type Stage =
  /** The primary has not named its mounts yet, or has said that it will not. */
  | { readonly kind: 'waiting' | 'paused' }
  /** Until the first mark, the stored position may be in another WAL than this primary's. */
  | { readonly kind: 'offered'; readonly offer: AnnouncedMounts }
  | { readonly kind: 'unverified'; readonly offer: AnnouncedMounts }
  | { readonly kind: 'syncing'; readonly offer: AnnouncedMounts; readonly copy: DifferenceCopy }
  /** The staged writes are complete, and stay so with each further change. */
  | { readonly kind: 'committing'; readonly offer: AnnouncedMounts }
  | { readonly kind: 'verified'; readonly offer: AnnouncedMounts; readonly check: Check };

const NEXT_STAGES: { readonly [K in Stage['kind']]: readonly Stage['kind'][] } = {
  waiting: ['paused', 'offered'],
  paused: ['waiting', 'offered'],
  offered: ['unverified'],
  unverified: ['syncing', 'committing', 'verified'],
  syncing: ['unverified', 'committing'],
  committing: ['unverified'],
  verified: ['unverified', 'syncing', 'committing'],
};

const DATA_FRAMES: readonly Frame['kind'][] = [
  'changes',
  'rotation',
  'restart',
  'mounts',
  'check',
  'entries-answer',
];

export class ChangeReceiver extends PerformanceReceiver {
  /**
   * The applied index in the WAL of this connection's primary. It rises only while the data is consistent and nothing is being
   * staged.
   */
  readonly applied: RisingIndex = new RisingIndex(-1);
  readonly #stranded: StrandedWriteSaver;
  readonly #parts: Contact & Target;
  readonly #session: Session<Frame>;
  readonly #calls: Calls;
  /** The last shared WAL indexes that the primary has announced, each with the Unix time in ms of the ping that asked for it. */
  readonly #announced = new AnnouncedHeads<number>();
  readonly #mutex = new Mutex();
  #stage: Stage = { kind: 'waiting' };
  #isRotating = false;
  /** Mounts that an allow list dropped without an operator's change, perhaps only because the primary lost their creation. */
  #unintendedDrops = mountSet('only', []);

  constructor(contact: Contact, target: Target) {
    super(contact);
    const { deps, session } = contact;
    this.#parts = { ...contact, ...target };
    this.#session = session;
    this.#stranded = new StrandedWriteSaver(deps, target.barrier);
    this.#calls = new Calls(deps.env, session);
    session.own({ close: () => this.#offer?.index.close() });
  }

  get sync(): SyncProgress | undefined {
    return this.#copy?.source.progress;
  }

  /** Whether the primary has missed several heartbeats. A call that was sent now would probably have an unknown outcome. */
  get isSilent(): boolean {
    return this.#session.isSilent;
  }

  get isPaused(): boolean {
    return this.#stage.kind === 'paused';
  }

  get isVerified(): boolean {
    return this.#stage.kind === 'verified';
  }

  async run(): Promise<void> {
    const { applier } = this.#parts;
    const take = (frame: Frame) =>
      this.#mutex.run(async () => {
        if (applier.isApplying) await applier.finishApplying();
        await this.take(frame);
        if (!this.#session.connection.hasFrame()) await this.#flush();
      });
    try {
      const follow = () => this.#follow();
      // Only the reader can deliver the primary's root key.
      await this.#session.run(take, this.#divergedRootKey() ? () => this.#session.spawn(follow) : follow);
    } finally {
      applier.reset();
      // A restart then knows how stale the data is. The node may be stopping because it has lost its storage.
      await applier.flush(true).catch(() => undefined);
    }
  }

  resetIndex(): void {
    this.#offer?.index.reset();
  }

  call(name: string, body: Json): Promise<CallOutcome> {
    return this.#calls.send(name, body);
  }

  /** The Merkle root of the shared data here; undefined before the primary has named its mounts. */
  async root(): Promise<string | undefined> {
    return (await this.#offer?.index.snapshot())?.root;
  }

  /** The primary's own Merkle root for the state whose root under the filter is `root`, if that is known. */
  unfiltered(root: string): string | undefined {
    return this.#matched?.root === root ? this.#matched.unfilteredRoot : undefined;
  }

  get #offer(): AnnouncedMounts | undefined {
    return 'offer' in this.#stage ? this.#stage.offer : undefined;
  }

  get #copy(): DifferenceCopy | undefined {
    return this.#stage.kind === 'syncing' ? this.#stage.copy : undefined;
  }

  get #matched(): Check | undefined {
    return this.#stage.kind === 'verified' ? this.#stage.check : undefined;
  }

  /** The position in the WAL of this connection's primary. */
  get #index(): number | undefined {
    const hasMark = this.#offer !== undefined && this.#stage.kind !== 'offered';
    return hasMark ? this.#parts.applier.progress.position?.index : undefined;
  }

  #offered(): AnnouncedMounts {
    if (this.#offer === undefined) throw new MalformedFrame('data came before the mounts');
    return this.#offer;
  }

  #enter(next: Stage): void {
    const { kind } = this.#stage;
    assert(kind === next.kind || NEXT_STAGES[kind].includes(next.kind), `no ${next.kind} after ${kind}`);
    this.#stage = next;
  }

  async #follow(): Promise<void> {
    const { applier, barrier, deps } = this.#parts;
    await this.#stranded.load(this.connected.welcome.clusterId, applier.progress.position?.index ?? 0);
    const keyring = await this.#keyringToSend();
    const filters = await barrier.read((tx) => reportedFilters(tx, this.#parts.secondaryId));
    await this.#session.send({
      kind: 'follow',
      position: applier.progress.position,
      keyring,
      ...filters,
      mayLackFilter: mayLackFilter({ barrier, raft: deps.raft }, applier.progress),
      rootKeyIds: rootKeyIdsOf(barrier),
      epochId: applier.progress.epoch?.id ?? '',
    });
    this.startPings(() => ({
      lagMs: this.lagMs(),
      root: this.#matched?.root,
      encryptions: barrier.takeCipherUses(),
      verifyRequest: this.#stranded.quarantine?.verifyRequest,
      stagedIndex: (this.#parts.synced && this.#index) ?? 0,
    }));
    this.#session.spawn((signal) => this.#acknowledge(signal));
  }

  /** The ID of the primary's root key, if the primary lacks that of this cluster: a failover has lost a rotation. */
  #divergedRootKey(): string | undefined {
    const { rootKeyIds = [] } = this.connected.welcome;
    return rootKeyIds.includes(this.#parts.barrier.rootKeyInfo().id) ? undefined : rootKeyIds[0];
  }

  /**
   * The set keyring to send to the primary. It is never sent under a root key that both clusters have retired, since that may
   * have leaked.
   */
  async #keyringToSend(): Promise<Bytes> {
    const { barrier, deps, packageKey } = this.#parts;
    const stored = await barrier.read((tx) => tx.get(SET_KEYRING_KEY));
    const id = this.#divergedRootKey();
    if (stored === undefined || id === undefined) return stored ?? EMPTY;
    const rootKey =
      barrier.heldRootKey(id) ??
      (await requestRootKey(deps.env.crypto, packageKey(), id, this.#sendRootKeyRequest));
    try {
      return barrier.resealKeyrings(stored, rootKey);
    } finally {
      wipe(rootKey);
    }
  }

  readonly #sendRootKeyRequest: SendRootKeyRequest = (request) =>
    this.#session.request(request, 'root-key-answer');

  protected override async take(frame: Frame): Promise<void> {
    const { applier, barrier } = this.#parts;
    if (this.#isRotating && DATA_FRAMES.includes(frame.kind))
      throw new MalformedFrame('data came during a rotation');
    switch (frame.kind) {
      case 'changes':
        this.#copy?.streamed(frame.writes);
        await this.#add(frame.writes);
        return this.#advance(frame);
      case 'rotation':
        if (applier.isStaging) return this.#stageRotation(frame);
        await this.#flush();
        this.#isRotating = true;
        return this.#session.spawn(() => this.#takeRotation(frame));
      case 'root-key-answer':
        return this.#session.deliver(frame);
      case 'restart':
        await this.#stranded.saveLost(frame.history, this.#strandedMounts(), this.signal);
        return applier.stage({ epochId: this.connected.welcome.epoch.id, isWhole: this.#offered().isWhole });
      case 'epoch-report':
      case 'refuse':
        await this.#flush();
        return super.take(frame);
      case 'members': {
        const seen = frame.members.flatMap(({ secondaryId }) => secondaryId || []);
        const ids = [...new Set([...seen, ...frame.enrolledIds])];
        applier.addSiblings(ids.filter((id) => id !== this.#parts.secondaryId));
        return super.take(frame);
      }
      case 'stranded-request':
        return this.#session.respond(async () =>
          this.#session.send({
            kind: 'stranded-answer',
            rows: await strandedRowsToSend(barrier, 'performance')(frame.prefix, frame.after),
          }),
        );
      case 'mounts':
        await filterStrandedSets(barrier, frame.filter, paceOf(this.#parts.deps.env));
        return this.#takeMounts(frame);
      case 'check':
        return this.#takeCheck(frame);
      case 'pong':
        this.#takePong(frame);
        return super.take(frame);
      case 'body-part':
      case 'reply':
        return this.#calls.take(frame);
      default:
        return super.take(frame);
    }
  }

  get #rootKeyFollower(): RootKeyFollowerDeps {
    const { deps, barrier, synced, packageKey } = this.#parts;
    return {
      ...deps,
      barrier,
      seal: synced === undefined ? deps.seal : undefined,
      packageKey: packageKey(),
      ask: this.#sendRootKeyRequest,
      waitsFor: (id) => {
        this.awaitedRootKey = id;
      },
    };
  }

  /** The root key changes when the staged writes are committed. */
  async #stageRotation(frame: Rotation): Promise<void> {
    if (this.#stage.kind === 'committing') throw new Fault(REPLICATION_TEXT.rotatedMeanwhile);
    await noteRotation(this.#rootKeyFollower, frame.writes);
    this.#copy?.streamed(frame.writes);
    await this.#add(frame.writes);
    this.#advance(frame);
    this.#session.spawn(() => this.#session.send({ kind: 'rotation-taken' }));
  }

  async #takeRotation(frame: Rotation): Promise<void> {
    const { applier } = this.#parts;
    this.#copy?.streamed(frame.writes);
    await withRootKeyOf(this.#rootKeyFollower, frame.writes, this.signal, async (next) => {
      await this.#add(frame.writes);
      this.#advance(frame);
      await applier.flushUnder(next);
    });
    this.#isRotating = false;
    this.#noteApplied();
    await this.#session.send({ kind: 'rotation-taken' });
  }

  async #add(writes: readonly StoredWrite[]): Promise<void> {
    // A staged write is committed twice.
    if (this.#parts.applier.isStaging) await this.#mustFit(2 * bytesOf(writes));
    await this.#stranded.beforeWrites(writes, () => this.#strandedMounts());
    await this.#parts.applier.add(writes);
  }

  #mustFit(bytes: number): Promise<void> {
    return mustFitCommits({ ledger: this.#parts.barrier.ledger, raft: this.#parts.deps.raft }, bytes);
  }

  /** The mounts whose data is complete here, and will be the primary's. What a filter removes is not stranded. */
  #replacedMounts(): MountSet {
    return intersection(this.#parts.applier.held, this.#offered().mounts);
  }

  #strandedMounts(): MountSet {
    return union(this.#replacedMounts(), this.#unintendedDrops);
  }

  #advance(mark: Mark): void {
    const { counter, id } = this.connected.welcome.epoch;
    this.#parts.applier.advance(mark, { counter, id });
    if (this.#stage.kind === 'offered') this.#enter({ ...this.#stage, kind: 'unverified' });
  }

  async #takeMounts({ filter, held, stored }: Mounts): Promise<void> {
    const { applier, barrier, deps } = this.#parts;
    applier.hold(intersection(applier.held, filter));
    applier.applyFilter(stored);
    const mounts = intersection(filter, held);
    const compared = union(held, complement(filter));
    this.#offer?.index.close();
    const index = new FilteredIndex(barrier.ledger, deps.env, selectionOf(compared));
    const offer = {
      mounts,
      selection: selectionOf(mounts),
      index,
      isWhole: sameMounts(held, ALL_MOUNTS),
      rounds: 0,
    };
    const stage = this.#stage;
    if (stage.kind === 'verified') this.#enter({ kind: 'unverified', offer });
    else this.#enter('offer' in stage ? { ...stage, offer } : { kind: 'offered', offer });
    if (filter.kind !== 'only') return;
    await applier.flush();
    this.#unintendedDrops = await barrier.read((tx) => unintendedDepartures(tx, paceOf(deps.env)));
  }

  async #takeCheck(check: Check): Promise<void> {
    const { applier, barrier, deps, synced } = this.#parts;
    const offer = this.#offered();
    this.#advance(check);
    await this.#flush();
    if (this.#stage.kind === 'syncing' || this.#stage.kind === 'committing') return;
    if (applier.isStaging && (await applier.staged.hasAny())) {
      // That reads every staged write. The primary would give up on a reader that waited for it.
      const end = await applier.staged.end();
      return this.#beginMerkleSync(offer, check, () => offer.index.snapshot(applier.staged.batches(end)));
    }
    const mine = await offer.index.snapshot();
    if (mine.root !== check.root) return this.#beginMerkleSync(offer, check, async () => mine);
    await applier.dropStaged();
    this.#enter({ kind: 'verified', offer, check });
    offer.rounds = 0;
    await this.#stranded.finish(check.position.index);
    applier.verified(timelineOf({ barrier, raft: deps.raft }));
    applier.hold(union(applier.held, offer.mounts));
    await this.#flush();
    synced?.();
  }

  /** The reader keeps staging while this reads the staged writes, and waits for another root key or for the seal. */
  async #commitStaged(offer: AnnouncedMounts): Promise<void> {
    const { applier } = this.#parts;
    await this.#mutex.run(async () => {
      await this.#flush();
      this.#enter({ kind: 'committing', offer: this.#offered() });
    });
    const commit = async (next: NextRootKey | undefined) => {
      if (this.#offer !== offer) throw new Fault('the filter changed before the sync was applied');
      await this.#flush();
      // From this commit on, the cluster has no whole copy until all of them are applied.
      await this.#mustFit(await applier.staged.bytes());
      await applier.commitStaged(next);
    };
    await withRootKeyOf(this.#rootKeyFollower, await applier.stagedKeyEntries(), this.signal, (next) =>
      this.#mutex.run(() => commit(next)),
    );
    await this.#mutex.run(() => applier.finishApplying());
  }

  #compareAgain(): Promise<void> {
    this.#enter({ kind: 'unverified', offer: this.#offered() });
    return this.#session.send({ kind: 'check-request' });
  }

  async #stagedKeys(keyHashes: ReadonlySet<string>): Promise<readonly string[]> {
    const { applier, deps } = this.#parts;
    const writes = await applier.staged.latest((key) =>
      keyHashes.has(toHex(deps.env.crypto.sha256(utf8(key)))),
    );
    return writes.map(({ key }) => key);
  }

  /**
   * Starts a Merkle sync in the background. `snapshot` returns this cluster's Merkle index at the mark of `check`. If its root is
   * already the primary's, the staged writes are complete and are applied.
   */
  #beginMerkleSync(offer: AnnouncedMounts, check: Check, snapshot: () => Promise<IndexSnapshot>): void {
    const { deps, barrier, applier } = this.#parts;
    let mine: IndexSnapshot | undefined;
    const target: DifferenceTarget = {
      ledger: barrier.ledger,
      ...(applier.isStaging && { keysOf: (hashes) => this.#stagedKeys(hashes) }),
      keyClass: 'shared',
      node: (...position) => {
        assert(mine !== undefined, 'a copy begins after its snapshot');
        return mine.node(...position);
      },
      isOffered: (key) => this.#offered().selection.includes(key),
      write: async (writes) => {
        await this.#stranded.beforeReplacing(writes, this.#replacedMounts());
        await this.#add(writes);
      },
      isStreaming: true,
    };
    // From now on it notes the keys that the stream writes.
    const copy = new DifferenceCopy(deps.env, this.newSource(), target, this.signal);
    this.#enter({ kind: 'syncing', offer, copy });
    this.#session.spawn(async () => {
      mine = await snapshot().catch((error: unknown) => {
        if (error instanceof DamagedData) return undefined;
        throw error;
      });
      if (mine === undefined) await this.#mutex.run(() => applier.dropStaged());
      else if (mine.root === check.root) await this.#commitStaged(offer);
      else await this.#copyDifferences(offer, copy);
      await this.#compareAgain();
    });
  }

  async #copyDifferences(offer: AnnouncedMounts, copy: DifferenceCopy): Promise<void> {
    const { applier } = this.#parts;
    if (++offer.rounds > SYNC_ROUNDS_MAX) throw new NotConverging();
    if (offer.rounds === 1) {
      const { fetched, replaced } = await copy.measure();
      const written = applier.isStaging ? 2 * fetched + (await applier.staged.bytes()) : fetched;
      // What it replaces goes into quarantine.
      await this.#mustFit(written + replaced);
    }
    await copy.run();
  }

  #takePong({ sent, lastShared, verified, isPaused }: Pong): void {
    if (this.#offer === undefined) this.#enter({ kind: isPaused ? 'paused' : 'waiting' });
    if (verified !== undefined)
      this.#session.spawn(async (signal) => this.#stranded.quarantine?.verified(verified, signal));
    const { clock } = this.#parts.deps.env;
    this.#announced.add(lastShared, clock.now() - Math.max(0, Math.round(clock.monotonic() - sent)));
  }

  /** Commits the pending writes, and notifies their waiters. */
  async #flush(): Promise<void> {
    if (this.#isRotating) return;
    await this.#parts.applier.flush();
    this.#noteApplied();
  }

  #noteApplied(): void {
    const { applier } = this.#parts;
    const index = this.#index;
    if (index === undefined || !applier.isInStep) return;
    this.applied.raise(index);
    const reached = this.#announced.takeReached(index);
    if (reached !== undefined) applier.completeAt(Math.floor(reached));
  }

  /**
   * Sends acknowledgements. This runs outside the reader: the primary's reader waits to send its pongs, so a link that is full
   * both ways would deadlock.
   */
  async #acknowledge(signal: Signal): Promise<void> {
    for (let index = -1; ;) {
      await this.applied.reached(index + 1, signal);
      index = this.applied.value;
      await this.#session.send({ kind: 'ack', index });
    }
  }

  /** The lag: 0 if this cluster had every write at the last heartbeat, and otherwise the time since it last did. */
  lagMs(): number | undefined {
    const { applier, deps } = this.#parts;
    const now = deps.env.clock.now();
    const isRecent = this.heartbeat !== undefined && now - this.heartbeat.time <= 2 * HEARTBEAT_MS;
    return isRecent && this.#announced.areAllReached ? 0 : stalenessOf(applier.progress, now);
  }
}
