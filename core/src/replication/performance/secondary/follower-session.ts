/**
 * The secondary's side of one connection. One reader takes every frame in order, and is the only writer of shared data.
 *
 * A Merkle root that differs starts a repair. One that matches ends a partial state, and adds the mounts that the primary
 * sends to those that this cluster holds. So a mount appears only when all its data is here.
 */

import { EMPTY } from '../../../base/bytes.ts';
import type { Signal } from '../../../base/env.ts';
import { HEARTBEAT_MS, LINK_SILENCE_MS_MAX, SYNC_ROUNDS_MAX } from '../../../base/limits.ts';
import { paceOf } from '../../../base/pace.ts';
import { Fault } from '../../../base/refusal.ts';
import { createScope, type Scope } from '../../../base/scope.ts';
import type { Json } from '../../../model/logical/request.ts';
import { complement, intersection, type MountSet, mountSet, union } from '../../../model/mounts/mount-set.ts';
import { type BarrierControl, SET_KEYRING_KEY, type StoredWrite } from '../../../storage/barrier/barrier.ts';
import {
  type IndexSnapshot,
  PartialIndex,
  type Selection,
} from '../../../storage/ledger/merkle/partial-index.ts';
import { dialAddress } from '../../link/enroll/address.ts';
import { MalformedFrame } from '../../link/frames/wire.ts';
import { SyncRequests } from '../../sync/client.ts';
import type { TrieRequest } from '../../sync/frames.ts';
import type { SyncProgress } from '../../sync/progress.ts';
import { NotConverging } from '../../sync/run.ts';
import { CallBodies } from '../call-bodies.ts';
import { unorderedDepartures } from '../departures/rows.ts';
import type { PerformanceDeps } from '../deps.ts';
import type { Check, Frame, Mark, Mounts, Pong } from '../frames.ts';
import { mayLackFilter, timelineOf } from '../gap.ts';
import { reportedFilters } from '../lost-filters.ts';
import { MemberExchange, ownMember } from '../members.ts';
import { RisingIndex } from '../rising-index.ts';
import { stalenessOf } from '../rows.ts';
import { selectionOf } from '../selection.ts';
import { filterStrandedSets } from '../stranded/apply-filter.ts';
import { StrandedKeeper, strandedRows } from '../stranded/keeper.ts';
import type { Applier } from './applier.ts';
import { Calls, type Outcome } from './calls.ts';
import { type Connected, PrimaryStopped, RefusedByPrimary } from './connect.ts';
import { Repair } from './repair.ts';

/** Pongs whose `lastShared` has not been reached. A secondary that is further behind keeps the oldest. */
const AWAITED_PONGS_MAX = 600;

/** Requests for damaged entries count from here, and those of a Merkle sync from 1. */
const FIRST_HEAL_ID: number = 2 ** 30;

const SILENT_MS = 3 * HEARTBEAT_MS;

export type SessionParts = {
  readonly deps: PerformanceDeps;
  /** Of the staged data during the initial sync. */
  readonly barrier: BarrierControl;
  readonly applier: Applier;
  readonly secondaryId: string;
  /** The primary has advertised these addresses. */
  advertised(addresses: readonly string[]): Promise<void>;
  /** The Merkle roots have matched. */
  verified(): void;
};

/** Measured with the last pong. `time` is Unix time in ms. */
export type Heartbeat = { readonly time: number; readonly roundTripMs: number; readonly clockSkewMs: number };

type Offer = {
  readonly mounts: MountSet;
  readonly selection: Selection;
  /** Over all shared data here, but for the mounts that the primary itself lacks. */
  readonly index: PartialIndex;
};

export class FollowerSession {
  readonly connected: Connected;
  /** In the WAL of this connection's primary. It rises only while the data is in step. */
  readonly applied: RisingIndex = new RisingIndex(-1);
  readonly members: MemberExchange = new MemberExchange();
  /** Fetches intact copies of damaged entries. */
  readonly entries: SyncRequests<TrieRequest> = new SyncRequests(
    (request) => this.#send(request),
    FIRST_HEAL_ID,
  );
  readonly #stranded: StrandedKeeper;
  readonly #parts: SessionParts;
  readonly #scope: Scope;
  readonly #calls: Calls;
  readonly #awaited: { readonly index: number; readonly asked: number }[] = [];
  #offer: Offer | undefined;
  #repair: Repair | undefined;
  /** Repairs since the last match or change of the filter. */
  #rounds = 0;
  /** The last check, if it matched. */
  #matched: Check | undefined;
  #heartbeat: Heartbeat | undefined;
  #successors: readonly string[] = [];
  /** Monotonic time since which the reader waits for a frame; undefined while it handles one. */
  #waitingSince: number | undefined;
  /** Dropped by an allow list, perhaps only because the primary has lost their creation. */
  #unordered = mountSet('only', []);
  #hasMark = false;
  #isPaused = false;
  #failure: unknown;

  constructor(parts: SessionParts, connected: Connected, parent: Signal) {
    this.connected = connected;
    this.#parts = parts;
    this.#scope = createScope(parent);
    this.#stranded = new StrandedKeeper(parts.deps, parts.barrier);
    this.#calls = new Calls(new CallBodies(parts.deps.env, (frame) => this.#send(frame)));
  }

  get signal(): Signal {
    return this.#scope.signal;
  }

  get heartbeat(): Heartbeat | undefined {
    return this.#heartbeat;
  }

  /** The addresses of the primary's DR secondaries. */
  get successors(): readonly string[] {
    return this.#successors;
  }

  get sync(): SyncProgress | undefined {
    return this.#repair?.progress;
  }

  /** The primary has missed several heartbeats. A call that was sent now would probably have an unknown outcome. */
  get isSilent(): boolean {
    const now = this.#parts.deps.env.clock.monotonic();
    return now - (this.#waitingSince ?? now) > SILENT_MS;
  }

  /** As the primary has last said. */
  get isPaused(): boolean {
    return this.#isPaused && this.#offer === undefined;
  }

  /** Whether the last check matched. */
  get isVerified(): boolean {
    return this.#matched !== undefined;
  }

  /** Ends with the connection, and throws what ended it. */
  async run(): Promise<void> {
    const { applier, barrier, deps } = this.#parts;
    const { channel } = this.connected;
    this.#scope.signal.addEventListener('abort', () => channel.close(), { once: true });
    try {
      if (this.#scope.signal.aborted) return;
      await this.#stranded.load(this.connected.welcome.clusterId, applier.progress.position?.index ?? 0);
      const keyring = (await barrier.read((tx) => tx.get(SET_KEYRING_KEY))) ?? EMPTY;
      const filters = await barrier.read((tx) => reportedFilters(tx, this.#parts.secondaryId));
      await this.#send({
        kind: 'follow',
        position: applier.progress.position,
        keyring,
        ...filters,
        mayLackFilter: mayLackFilter({ barrier, raft: deps.raft }, applier.progress),
        epochId: applier.progress.epoch?.id ?? '',
      });
      this.#spawn((signal) => this.#pingRegularly(signal));
      this.#spawn((signal) => this.#acknowledge(signal));
      for (;;) {
        this.#waitingSince = deps.env.clock.monotonic();
        const frame = await channel.receiveWithin(LINK_SILENCE_MS_MAX);
        this.#waitingSince = undefined;
        if (frame === undefined) break;
        await this.#take(frame);
        if (!channel.connection.hasFrame()) await this.#flush();
      }
      if (this.#failure !== undefined) throw this.#failure;
    } finally {
      channel.close();
      this.#calls.close();
      this.entries.close(new Fault('the connection to the primary ended'));
      this.#offer?.index.close();
      await this.#scope.end();
      applier.reset();
    }
  }

  close(): void {
    this.connected.channel.close();
  }

  resetIndex(): void {
    this.#offer?.index.reset();
  }

  call(name: string, body: Json): Promise<Outcome> {
    return this.#calls.make(name, body);
  }

  /** The Merkle root of the shared data here; undefined before the primary has named its mounts. */
  async root(): Promise<string | undefined> {
    return (await this.#offer?.index.snapshot())?.root;
  }

  /** The primary's own Merkle root for the state whose root under the filter is `root`, if that is known. */
  unfiltered(root: string): string | undefined {
    return this.#matched?.root === root ? this.#matched.unfilteredRoot : undefined;
  }

  async #take(frame: Frame): Promise<void> {
    const { applier, barrier } = this.#parts;
    switch (frame.kind) {
      case 'changes':
        this.#repair?.changed(frame.writes);
        await this.#add(frame.writes);
        return this.#advance(frame);
      case 'nodes-answer':
      case 'entries-answer': {
        if (frame.id >= FIRST_HEAL_ID) return this.entries.deliver(frame);
        if (this.#repair === undefined) throw new MalformedFrame(`unsolicited ${frame.kind}`);
        const writes = this.#repair.take(frame);
        await this.#stranded.beforeRepair(writes, this.#replacedMounts());
        return this.#add(writes);
      }
      case 'restart':
        await this.#stranded.keepLost(frame.history, this.#strandedMounts(), this.signal);
        return applier.restart(frame.keyring);
      case 'epoch-report':
        await this.#flush();
        throw new PrimaryStopped(frame, this.connected.welcome.epoch);
      case 'refuse':
        await this.#flush();
        throw new RefusedByPrimary(frame.reason, frame.isFinal);
      case 'members': {
        const ids = frame.members.flatMap(({ secondaryId }) => secondaryId || []);
        applier.addSiblings(ids.filter((id) => id !== this.#parts.secondaryId));
        return this.members.take(frame);
      }
      case 'stranded-request':
        return this.#send({ kind: 'stranded-answer', rows: await strandedRows(barrier, frame) });
      case 'mounts':
        await filterStrandedSets(barrier, frame.filter, paceOf(this.#parts.deps.env));
        return this.#takeMounts(frame);
      case 'check':
        return this.#takeCheck(frame);
      case 'pong':
        return this.#takePong(frame);
      case 'part':
      case 'reply':
        return this.#calls.take(frame);
      default:
        throw new MalformedFrame(`unexpected ${frame.kind}`);
    }
  }

  async #add(writes: readonly StoredWrite[]): Promise<void> {
    await this.#stranded.beforeWrites(writes, () => this.#strandedMounts());
    await this.#parts.applier.add(writes);
  }

  /** The mounts whose data is complete here, and will be the primary's. What a filter removes is not stranded. */
  #replacedMounts(): MountSet {
    if (this.#offer === undefined) throw new MalformedFrame('entries came before the mounts');
    return intersection(this.#parts.applier.held, this.#offer.mounts);
  }

  #strandedMounts(): MountSet {
    return union(this.#replacedMounts(), this.#unordered);
  }

  #advance(mark: Mark): void {
    const { counter, id } = this.connected.welcome.epoch;
    this.#parts.applier.advance(mark, { counter, id });
    this.#hasMark = true;
  }

  async #takeMounts({ filter, held, stored }: Mounts): Promise<void> {
    const { applier, barrier, deps } = this.#parts;
    applier.hold(intersection(applier.held, filter));
    applier.applyFilter(stored);
    const mounts = intersection(filter, held);
    const compared = union(held, complement(filter));
    this.#offer?.index.close();
    const index = new PartialIndex(barrier.ledger, deps.env, selectionOf(compared));
    this.#offer = { mounts, selection: selectionOf(mounts), index };
    this.#rounds = 0;
    this.#matched = undefined;
    if (filter.kind !== 'only') return;
    await applier.flush();
    this.#unordered = await barrier.read((tx) => unorderedDepartures(tx, paceOf(deps.env)));
  }

  async #takeCheck(check: Check): Promise<void> {
    const { applier, barrier, deps, verified } = this.#parts;
    const offer = this.#offer;
    if (offer === undefined) throw new MalformedFrame('a check came before the mounts');
    this.#advance(check);
    await this.#flush();
    if (this.#repair !== undefined) return;
    const mine = await offer.index.snapshot();
    this.#matched = mine.root === check.root ? check : undefined;
    if (this.#matched === undefined) return this.#beginRepair(mine);
    this.#rounds = 0;
    await this.#stranded.finish(check.position.index);
    applier.verified(timelineOf({ barrier, raft: deps.raft }));
    applier.hold(union(applier.held, offer.mounts));
    await this.#flush();
    verified();
  }

  #beginRepair(mine: IndexSnapshot): void {
    const { deps, barrier } = this.#parts;
    if (++this.#rounds > SYNC_ROUNDS_MAX)
      throw new NotConverging(
        `${SYNC_ROUNDS_MAX} rounds of synchronization did not reach the state of the primary`,
      );
    const repair = new Repair({
      env: deps.env,
      ledger: barrier.ledger,
      mine,
      isOffered: (key) => this.#offer?.selection.includes(key) === true,
      bytesPerSecond: deps.config.syncBytesPerSecond ?? 0,
      send: (request) => this.#send(request),
    });
    repair.progress.round = this.#rounds;
    this.#repair = repair;
    this.#spawn(async (signal) => {
      await repair.run(signal);
      this.#repair = undefined;
      await this.#send({ kind: 'check-request' });
    });
  }

  async #takePong({
    sent,
    time,
    lastShared,
    addresses,
    successors,
    verified,
    isPaused,
  }: Pong): Promise<void> {
    this.#isPaused = isPaused;
    if (verified !== undefined)
      this.#spawn(async (signal) => this.#stranded.quarantine?.verified(verified, signal));
    this.#successors = successors.flatMap((address) => dialAddress(address) ?? []);
    const { clock } = this.#parts.deps.env;
    const roundTripMs = Math.max(0, Math.round(clock.monotonic() - sent));
    const now = clock.now();
    this.#heartbeat = { time: now, roundTripMs, clockSkewMs: Math.round(time + roundTripMs / 2 - now) };
    if (this.#awaited.length < AWAITED_PONGS_MAX)
      this.#awaited.push({ index: lastShared, asked: now - roundTripMs });
    await this.#parts.advertised(addresses);
  }

  /** Commits what waits, and tells those who wait for it. */
  async #flush(): Promise<void> {
    const { applier } = this.#parts;
    await applier.flush();
    const { position } = applier.progress;
    // Until the first mark, the stored position may be in another WAL than this primary's.
    if (!this.#hasMark || !applier.isInStep || position === undefined) return;
    this.applied.raise(position.index);
    const behind = this.#awaited.findIndex(({ index }) => index > position.index);
    const reached = this.#awaited.splice(0, behind < 0 ? this.#awaited.length : behind).at(-1);
    if (reached !== undefined) applier.completeAt(Math.floor(reached.asked));
  }

  /** Not in the reader: the primary's reader waits to send its pongs, so a link that is full both ways would deadlock. */
  async #acknowledge(signal: Signal): Promise<void> {
    for (let index = -1; ; ) {
      await this.applied.reached(index + 1, signal);
      index = this.applied.value;
      await this.#send({ kind: 'ack', index });
    }
  }

  async #pingRegularly(signal: Signal): Promise<void> {
    const { deps, secondaryId } = this.#parts;
    const { clock, timers } = deps.env;
    for (;;) {
      await this.members.offer([ownMember(deps, secondaryId)], (frame) => this.#send(frame));
      const { roundTripMs = 0, clockSkewMs = 0 } = this.#heartbeat ?? {};
      const lagMs = this.lagMs();
      const sent = Math.floor(clock.monotonic());
      await this.#send({
        kind: 'ping',
        sent,
        roundTripMs,
        clockSkewMs: -clockSkewMs,
        lagMs,
        root: this.#matched?.root,
        encryptions: this.#parts.barrier.takeCipherUses(),
        verifyRequest: this.#stranded.quarantine?.verifyRequest,
      });
      await timers.sleep(HEARTBEAT_MS, signal);
    }
  }

  /** 0 while this cluster had everything at the last heartbeat. Otherwise the time since it last had. */
  lagMs(): number | undefined {
    const { applier, deps } = this.#parts;
    const now = deps.env.clock.now();
    const isRecent = this.#heartbeat !== undefined && now - this.#heartbeat.time <= 2 * HEARTBEAT_MS;
    return isRecent && this.#awaited.length === 0 ? 0 : stalenessOf(applier.progress, now);
  }

  #send(frame: Frame): Promise<void> {
    return this.connected.channel.sendWithin(frame, LINK_SILENCE_MS_MAX);
  }

  #spawn(task: (signal: Signal) => Promise<void>): void {
    this.#scope.run(task, (error) => {
      this.#failure ??= error;
      this.close();
    });
  }
}
