/** A performance primary: it listens on the cluster port, admits secondaries, and runs one session for each. */

import { messageOf } from '@holdfast/api/values';
import { EMPTY, wipe } from '../../../base/bytes.ts';
import type { Log, Signal } from '../../../base/env.ts';
import {
  CONNECT_MS_MAX,
  DEMOTE_DRAIN_MS_MAX,
  HEARTBEAT_MS,
  LINK_SILENCE_MS_MAX,
} from '../../../base/limits.ts';
import { Fault } from '../../../base/refusal.ts';
import { repeat } from '../../../base/repeat.ts';
import { createScope, type Scope } from '../../../base/scope.ts';
import { heldMounts } from '../../../model/mounts/mount-set.ts';
import type { Tx } from '../../../storage/barrier/store.ts';
import { readSealConfig } from '../../../storage/seal/seal-config.ts';
import { dialAddress } from '../../link/enroll/address.ts';
import { sealTo } from '../../link/enroll/sealed-box.ts';
import { expectFrame } from '../../link/frames/channel.ts';
import type { PrimaryLink } from '../../link/primary-link.ts';
import type { StrandedRows } from '../../skeleton/stranded/rows.ts';
import { type Follower, followerOf } from '../../sync/retention.ts';
import { ClusterPort, sendLast } from '../cluster-port.ts';
import type { ChangeRole, PerformanceDeps } from '../deps.ts';
import { Announcer } from '../fencing/announcer.ts';
import { EpochCheck } from '../fencing/epoch-check.ts';
import type { Fencer, Standing } from '../fencing/fencer.ts';
import { loadPromotion, recordRejoin } from '../fencing/promotion.ts';
import {
  ADDRESSES_MAX,
  type Announce,
  type Channel,
  type Hello,
  type Ping,
  type Welcome,
} from '../frames.ts';
import { greetingOf } from '../greeting.ts';
import { keepReportedFilters } from '../lost-filters.ts';
import { ownMember, remembered, type SetMember } from '../members.ts';
import { detectRollback, reviewPause, settleFormerId } from '../paused-links.ts';
import { currentEpoch, NO_PROGRESS, type PrimaryRow, SECONDARIES, storeProgress } from '../rows.ts';
import { Absences } from './absences.ts';
import { admit, obstacleTo } from './admission.ts';
import { DrAddresses } from './dr-addresses.ts';
import { lagMsOf, Session, type SessionView } from './session.ts';
import { Source } from './source.ts';

/** The Merkle index of a filter that no secondary has used for this long is dropped, ms. */
const INDEX_IDLE_MS = 60_000;

export type PrimaryParts = {
  readonly fencer: Fencer;
  readonly changeRole: ChangeRole;
  /** No node of this cluster was serving before this role, so a secondary may have been promoted. */
  readonly wasDown: boolean;
};

export class PrimaryRole {
  readonly kind = 'primary';
  readonly row: PrimaryRow;
  readonly absences: Absences;
  readonly #deps: PerformanceDeps;
  readonly #log: Log;
  readonly #scope: Scope = createScope();
  readonly #source: Source;
  readonly #drAddresses: DrAddresses;
  readonly #parts: PrimaryParts;
  readonly #port: ClusterPort;
  readonly #check: EpochCheck;
  /** The latest of each secondary, connected or not. */
  readonly #sessions = new Map<string, Session>();
  readonly #started: number;
  /** The former primary, until it has rejoined. */
  #awaitedMemberId: string | undefined;
  #isEnding = false;
  /** Resolves when the secondaries have reported after a start, or the time for that is up. */
  #checked: Promise<void> | undefined;

  constructor(deps: PerformanceDeps, row: PrimaryRow, parts: PrimaryParts) {
    this.row = row;
    this.#deps = deps;
    this.#parts = parts;
    this.#log = deps.env.log.named('replication');
    this.#source = new Source(deps.env, deps.barrier.ledger);
    this.#drAddresses = new DrAddresses(deps);
    this.absences = new Absences(deps, row.memberId, (id) => this.session(id)?.connected);
    this.#port = new ClusterPort(deps, row, this.#scope, (...peer) => this.#greet(...peer));
    this.#check = new EpochCheck(deps.env, this.#scope.signal);
    this.#started = deps.env.clock.monotonic();
  }

  async start(): Promise<void> {
    const { barrier, env } = this.#deps;
    const promotion = await barrier.read(loadPromotion);
    if (promotion?.hasRejoined === false) this.#awaitedMemberId = promotion.formerMemberId;
    const enrolled = this.#parts.wasDown ? await barrier.read((tx) => SECONDARIES.list(tx)) : [];
    this.#checked = this.#check.afterStart(
      enrolled.filter(({ usedBy }) => usedBy !== undefined).map(({ id }) => id),
    );
    await this.#drAddresses.load();
    this.absences.watch(this.#scope.signal, () => void this.#recordAbsences());
    await this.#recordAbsences();
    await this.#port.open();
    if (this.row.formerly !== undefined) this.#announce(this.row.formerly, promotion?.formerMemberId);
    const failed = this.#failed('a task of the performance primary failed; retrying');
    repeat(this.#scope, env.timers, INDEX_IDLE_MS, { run: async () => this.#source.sweep(), failed });
    repeat(this.#scope, env.timers, HEARTBEAT_MS, { run: async () => this.settled(), failed });
    repeat(this.#scope, env.timers, HEARTBEAT_MS, { run: () => this.#drAddresses.store(), failed });
    repeat(this.#scope, env.timers, HEARTBEAT_MS, { run: () => this.#recordAbsences(), failed });
    await this.#checked;
  }

  async stop(): Promise<void> {
    const ended = this.#scope.end();
    this.#source.close();
    await ended;
    await this.#port.close();
  }

  /** What requests wait for after a process pause. */
  settled(): Promise<void> | undefined {
    return this.#check.pending(() => [...this.#sessions.keys()]);
  }

  /** Why the cluster port is not served. */
  problem(): string | undefined {
    return this.#port.problem;
  }

  resetIndexes(): void {
    this.#source.reset();
  }

  lastShared(): number {
    return this.#source.lastShared.value;
  }

  /** The Merkle root of what an unfiltered secondary gets. */
  async root(): Promise<string> {
    return (await this.#source.indexOf(await this.#deps.barrier.read(heldMounts)).snapshot()).root;
  }

  session(id: string): SessionView | undefined {
    return this.#sessions.get(id)?.view();
  }

  /** The latest of each secondary that has connected since the start. */
  sessions(): readonly SessionView[] {
    return [...this.#sessions.values()].map((session) => session.view());
  }

  disconnect(id: string): void {
    this.#sessions.get(id)?.close();
    this.#sessions.delete(id);
  }

  /** Waits a bounded time until the connected secondaries have every shared write. */
  async drain(): Promise<void> {
    const { timers } = this.#deps.env;
    const index = this.lastShared();
    await Promise.all(
      [...this.#sessions.values()].map(({ applied, signal }) =>
        applied.reachedWithin(index, DEMOTE_DRAIN_MS_MAX, timers, signal),
      ),
    );
  }

  /** The IDs of the activated secondaries that lack a shared write, after up to `waitMs` for the connected ones. */
  async behind(waitMs: number): Promise<readonly string[]> {
    const { barrier, env } = this.#deps;
    const activated = (await barrier.read((tx) => SECONDARIES.list(tx))).filter(
      ({ usedBy }) => usedBy !== undefined,
    );
    const index = this.lastShared();
    const hasAll = await Promise.all(
      activated.map(async ({ id }) => {
        const session = this.#sessions.get(id);
        if (session === undefined || session.signal.aborted) return false;
        return session.applied.reachedWithin(index, waitMs, env.timers, session.signal);
      }),
    );
    return activated.filter((_, at) => !hasAll[at]).map(({ id }) => id);
  }

  /** For WAL retention. */
  async followers(): Promise<readonly Follower[]> {
    const now = this.#deps.env.clock.monotonic();
    const enrolled = await this.#deps.barrier.read((tx) => SECONDARIES.list(tx));
    return enrolled
      .filter(({ usedBy }) => usedBy !== undefined)
      .map(({ id }) => followerOf(this.session(id), this.#started, now));
  }

  /** What secondaries dial: the configured address, this cluster's nodes, then those of its DR secondaries. */
  addresses(): readonly string[] {
    const { clusterId, clusterAddresses } = this.#deps.identity(this.row.setId);
    const { configured } = this.row;
    const first = configured.clusterId === clusterId ? dialAddress(configured.address) : undefined;
    const all = [...(first === undefined ? [] : [first]), ...clusterAddresses, ...this.#drAddresses.list()];
    return [...new Set(all)].slice(0, ADDRESSES_MAX);
  }

  /** This cluster first, then each secondary that has connected since the start. */
  members(): readonly SetMember[] {
    const now = this.#deps.env.clock.now();
    const secondaries = this.sessions().map((view): SetMember => {
      const { connected, drSecondaries, hello } = view;
      const lagMs = lagMsOf(view, now);
      const { secondaryId, clusterName, apiAddress } = hello;
      const member = { secondaryId, clusterName, apiAddress, connected, lagSeconds: null, drSecondaries };
      const lagSeconds = lagMs === undefined ? null : Math.round(lagMs / 1000);
      return { ...(connected ? member : remembered(member)), connected, lagSeconds };
    });
    return [ownMember(this.#deps, ''), ...secondaries];
  }

  /** The stranded sets that the secondary `id` keeps. Reading them throws Fault while it is not connected. */
  strandedRows(id: string): StrandedRows {
    return async (prefix, after) => {
      const session = this.#sessions.get(id);
      if (!session?.view().connected) throw new Fault('it is not connected');
      return session.stranded.request(prefix, after);
    };
  }

  /** Once this cluster is stored as a former primary: tells the secondaries, and returns the commit of the role change. */
  async retire(): Promise<(tx: Tx) => Promise<void>> {
    const stoppedAt = { epoch: this.#deps.barrier.ledger.head().epoch, index: this.lastShared() };
    const { report } = await this.#parts.fencer.standing();
    await Promise.all([...this.#sessions.values()].map((one) => one.tellStopped({ ...report, stoppedAt })));
    return async (tx) => storeProgress(tx, { ...NO_PROGRESS, stoppedAt });
  }

  /** The role change waits for the tasks of this role, so it is none of them. */
  #endIfFenced({ isPrimary }: Standing): void {
    if (isPrimary || this.#isEnding) return;
    this.#isEnding = true;
    this.#check.end();
    const isDue = () => !this.#scope.signal.aborted;
    this.retire()
      .then((write) =>
        this.#parts.changeRole('fenced by a newer performance primary', isDue, () =>
          this.#deps.barrier.transact(write),
        ),
      )
      .catch((error: unknown) => {
        this.#isEnding = false;
        if (isDue()) this.#failed('could not end the role of a fenced performance primary')(error);
      });
  }

  #announce(link: PrimaryLink, formerMemberId: string | undefined): void {
    const isFollowing = () =>
      [...this.#sessions.values()].some(
        ({ hello, signal }) => hello.memberId === formerMemberId && !signal.aborted,
      );
    const answered = (standing: Standing) => this.#endIfFenced(standing);
    new Announcer({ deps: this.#deps, fencer: this.#parts.fencer, link, isFollowing, answered }).start(
      this.#scope,
    );
  }

  async #pinged({ secondaryId, memberId }: Hello, { root }: Ping): Promise<void> {
    // The ping may be the first event after a process pause.
    void this.settled();
    this.#check.heard(secondaryId);
    if (root === undefined || memberId !== this.#awaitedMemberId) return;
    await recordRejoin(this.#deps.barrier);
    this.#awaitedMemberId = undefined;
  }

  /** A role that stops closes its own connections, and that is no absence. */
  async #recordAbsences(): Promise<void> {
    if (this.#scope.signal.aborted) return;
    await this.absences.record().catch((error: unknown) =>
      this.#log.write('warn', 'could not record the disconnected secondaries; retrying', {
        error: messageOf(error),
      }),
    );
  }

  #failed(message: string): (error: unknown) => void {
    return (error) => this.#log.write('error', message, { error: messageOf(error) });
  }

  async #greet(channel: Channel, first: Hello | Announce, pin: string, signal: Signal): Promise<void> {
    const standing = await this.#parts.fencer.hear(first, pin);
    if (standing.isPrimary && first.kind === 'hello') return this.#serve(channel, first, pin, signal);
    await sendLast(channel, standing.report).finally(() => this.#endIfFenced(standing));
  }

  async #serve(channel: Channel, hello: Hello, pin: string, signal: Signal): Promise<void> {
    const deps = this.#deps;
    const id = hello.secondaryId;
    const refusal =
      obstacleTo(deps, hello, this.session(id)) ??
      (await deps.barrier.transact((tx) => admit(deps, tx, this.row, hello, pin)));
    if (refusal !== undefined) {
      this.#log.write('warn', 'refused a performance secondary', { secondary: id, reason: refusal.reason });
      return sendLast(channel, refusal);
    }
    await channel.sendWithin(await this.#welcome(hello), CONNECT_MS_MAX);
    const first = await channel.receiveWithin(LINK_SILENCE_MS_MAX);
    // A connection that only tries the link, or fetches the root key, leaves the secondary's session alone.
    if (first === undefined) return;
    const follow = expectFrame(first, 'follow');
    await keepReportedFilters(deps, hello, follow);
    const parts = {
      deps,
      source: this.#source,
      addresses: () => this.addresses(),
      successors: () => this.#drAddresses.list(),
      members: () => this.members(),
      connected: async () => {
        await this.absences.record();
        await detectRollback(deps, this.row.memberId, hello, follow);
        await deps.barrier.transact(async (tx) => {
          await reviewPause(deps, tx, hello, follow);
          if (this.row.formerly !== undefined && hello.memberId === this.#awaitedMemberId)
            await settleFormerId(tx, this.row.formerly.secondaryId, hello, follow);
        });
        this.#check.heard(id);
        // Only another secondary's report may show that this cluster has started on an old disk.
        await this.#checked;
      },
      pinged: (ping: Ping) => this.#pinged(hello, ping),
    };
    const session = new Session(parts, channel, hello, signal);
    this.disconnect(id);
    this.#sessions.set(id, session);
    // A revocation that committed since the admission found no session to close.
    if ((await deps.barrier.read((tx) => SECONDARIES.find(tx, id)))?.pin !== pin) session.close();
    await session.run(follow).finally(() => this.#recordAbsences());
  }

  async #welcome({ wantsRootKey, packageKey }: Hello): Promise<Welcome> {
    const { barrier, env } = this.#deps;
    const greeting = greetingOf(this.#deps, this.row, await barrier.read(currentEpoch));
    const strict = (await readSealConfig(barrier.ledger))?.strict === true;
    const key = barrier.rootKey();
    try {
      const rootKey = wantsRootKey ? sealTo(env.crypto, packageKey, 'bootstrap', key) : EMPTY;
      const head = barrier.ledger.head();
      return { kind: 'welcome', ...greeting, head, addresses: this.addresses(), rootKey, strict };
    } finally {
      wipe(key);
    }
  }
}
