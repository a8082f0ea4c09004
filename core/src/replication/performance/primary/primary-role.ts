/** A performance primary, from its start to its stop. It serves its secondaries until it is demoted or fenced. */

import { messageOf } from '@holdfast/api/values';
import type { Log } from '../../../base/env.ts';
import { HEARTBEAT_MS } from '../../../base/limits.ts';
import { repeat } from '../../../base/repeat.ts';
import { createScope, type Scope } from '../../../base/scope.ts';
import { heldMounts } from '../../../model/mounts/mount-set.ts';
import type { Tx } from '../../../storage/barrier/store.ts';
import { dialAddress } from '../../link/enroll/address.ts';
import type { PrimaryLink } from '../../link/primary-link.ts';
import type { ChangeRole, PerformanceDeps } from '../deps.ts';
import { announceEpoch } from '../fencing/announcer.ts';
import { EpochCheck } from '../fencing/epoch-check.ts';
import type { Fencer, Standing } from '../fencing/fencer.ts';
import { loadPromotion, recordRejoin } from '../fencing/promotion.ts';
import { ADDRESSES_MAX, type Follow, type Hello, type Ping } from '../frames.ts';
import { detectRollback, reviewPause, settleFormerId } from '../paused-links.ts';
import { NO_PROGRESS, type PrimaryRow, SECONDARIES, storeProgress } from '../rows.ts';
import { Absences } from './absences.ts';
import type { SessionView } from './change-sender.ts';
import { DrAddresses } from './dr-addresses.ts';
import { PerformanceServer } from './server.ts';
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
  readonly server: PerformanceServer;
  readonly #deps: PerformanceDeps;
  readonly #log: Log;
  readonly #scope: Scope = createScope();
  readonly #source: Source;
  readonly #drAddresses: DrAddresses;
  readonly #parts: PrimaryParts;
  readonly #check: EpochCheck;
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
    this.server = new PerformanceServer(deps, row, this.#scope, {
      source: this.#source,
      fencer: parts.fencer,
      addresses: () => this.addresses(),
      successors: () => this.#drAddresses.list(),
      reported: (standing) => this.#endIfFenced(standing),
      connected: (hello, follow) => this.#connected(hello, follow),
      pinged: (hello, ping) => this.#pinged(hello, ping),
      disconnected: () => this.#recordAbsences(),
    });
    this.#check = new EpochCheck(deps.env, this.#scope.signal);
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
    await this.server.port.open();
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
    await this.server.port.close();
  }

  /** What requests wait for after a process pause. */
  settled(): Promise<void> | undefined {
    return this.#check.pending(() => this.server.sessions.views().map(({ hello }) => hello.secondaryId));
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
    return this.server.sessions.view(id);
  }

  /** What secondaries dial: the configured address, this cluster's nodes, then those of its DR secondaries. */
  addresses(): readonly string[] {
    const { clusterId, clusterAddresses } = this.#deps.identity(this.row.setId);
    const { configured } = this.row;
    const first = configured.clusterId === clusterId ? dialAddress(configured.address) : undefined;
    const all = [...(first === undefined ? [] : [first]), ...clusterAddresses, ...this.#drAddresses.list()];
    return [...new Set(all)].slice(0, ADDRESSES_MAX);
  }

  /** Once this cluster is stored as a former primary: tells the secondaries, and returns the commit of the role change. */
  async retire(): Promise<(tx: Tx) => Promise<void>> {
    const stoppedAt = { epoch: this.#deps.barrier.ledger.head().epoch, index: this.lastShared() };
    const { report } = await this.#parts.fencer.standing();
    await Promise.all(
      this.server.sessions.allConnected().map((one) => one.tellStopped({ ...report, stoppedAt })),
    );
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
      this.server.sessions.allConnected().some(({ hello }) => hello.memberId === formerMemberId);
    const answered = (standing: Standing) => this.#endIfFenced(standing);
    announceEpoch(this.#scope, { deps: this.#deps, fencer: this.#parts.fencer, link, isFollowing, answered });
  }

  async #connected(hello: Hello, follow: Follow): Promise<void> {
    const deps = this.#deps;
    await this.absences.record();
    await detectRollback(deps, this.row.memberId, hello, follow);
    await deps.barrier.transact(async (tx) => {
      await reviewPause(deps, tx, hello, follow);
      if (this.row.formerly !== undefined && hello.memberId === this.#awaitedMemberId)
        await settleFormerId(tx, this.row.formerly.secondaryId, hello, follow);
    });
    this.#check.heard(hello.secondaryId);
    // Only another secondary's report may show that this cluster has started on an old disk.
    await this.#checked;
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
}
