/**
 * A performance primary, from its start to its stop. It serves its secondaries until it is demoted or fenced.
 *
 * Invariants
 *   R8  After an outage it serves no client and sends no secondary anything until the startup check has ended. That check waits briefly for the secondaries, in case one reports a newer epoch.
 *   -   Secondaries learn of its last shared write only after it is stored as a former primary.
 */

import { messageOf } from '@holdfast/api/values';
import { assert } from '../../../base/assert.ts';
import type { Log } from '../../../base/env.ts';
import { Jobs } from '../../../base/jobs.ts';
import { HEARTBEAT_MS } from '../../../base/limits.ts';
import { createScope, type Scope } from '../../../base/scope.ts';
import { heldMounts } from '../../../model/mounts/mount-set.ts';
import type { Tx } from '../../../storage/barrier/store.ts';
import { dialAddress } from '../../link/enroll/address.ts';
import type { PrimaryLink } from '../../link/primary-link.ts';
import { PauseDetector } from '../../skeleton/process-pause.ts';
import { StartupCheck } from '../../skeleton/startup-check.ts';
import type { ChangeRole, PerformanceDeps } from '../deps.ts';
import { announceEpoch } from '../fencing/announcer.ts';
import type { FencingState, SharedDataFencer } from '../fencing/fencer.ts';
import { loadPromotion, recordRejoin } from '../fencing/promotion.ts';
import { detectRollback, reviewPause, settleFormerId } from '../filters/paused-links.ts';
import { ADDRESSES_MAX, type Follow, type Hello, type Ping } from '../protocol/frames.ts';
import { NO_PROGRESS, type PrimaryRow, SECONDARIES, storeProgress } from '../rows.ts';
import { Absences } from './absences.ts';
import type { SessionView } from './change-sender.ts';
import { DrAddresses } from './dr-addresses.ts';
import { PerformanceServer } from './server.ts';
import { ChangeSource } from './source.ts';

/** The Merkle index of a filter that no secondary has used for this long is dropped, ms. */
const INDEX_IDLE_MS = 60_000;

export type PrimaryParts = {
  readonly fencer: SharedDataFencer;
  readonly changeRole: ChangeRole;
  /** No node of this cluster was serving before this role started, so a secondary may have been promoted meanwhile. */
  readonly wasDown: boolean;
};

/** `checking` lasts until the secondaries have reported after a start. `retiring`: it is fenced, and awaits its role change. */
type State =
  | { readonly kind: 'checking'; readonly ended: Promise<void> }
  | { readonly kind: 'new' | 'serving' | 'retiring' };

export class PerformancePrimaryRole {
  readonly kind = 'primary';
  readonly row: PrimaryRow;
  /** Records which secondaries are disconnected, and so may miss a change of their paths filter. */
  readonly absences: Absences;
  readonly server: PerformanceServer;
  readonly #deps: PerformanceDeps;
  readonly #log: Log;
  readonly #scope: Scope = createScope();
  readonly #source: ChangeSource;
  readonly #drAddresses: DrAddresses;
  readonly #parts: PrimaryParts;
  readonly #check: StartupCheck;
  /** The former primary, until it has rejoined. */
  #awaitedMemberId: string | undefined;
  #state: State = { kind: 'new' };

  constructor(deps: PerformanceDeps, row: PrimaryRow, parts: PrimaryParts) {
    this.row = row;
    this.#deps = deps;
    this.#parts = parts;
    this.#log = deps.env.log.named('replication');
    this.#source = new ChangeSource(deps.env, deps.barrier.ledger);
    this.#drAddresses = new DrAddresses(deps);
    this.absences = new Absences(deps, row.memberId, (id) => this.session(id)?.connected);
    this.server = new PerformanceServer(deps, row, this.#scope, {
      source: this.#source,
      fencer: parts.fencer,
      addresses: () => this.addresses(),
      successors: () => this.#drAddresses.list(),
      reported: (fencingState) => this.#endIfFenced(fencingState),
      connected: (hello, follow) => this.#connected(hello, follow),
      pinged: (hello, ping) => this.#pinged(hello, ping),
      disconnected: () => this.#recordAbsences(),
    });
    this.#check = new StartupCheck(deps.env, this.#scope, new PauseDetector(deps.env.clock), async () =>
      this.#check.beginRound(await deps.barrier.read((tx) => SECONDARIES.list(tx))),
    );
  }

  async start(): Promise<void> {
    const { barrier, env } = this.#deps;
    const promotion = await barrier.read(loadPromotion);
    if (promotion?.hasRejoined === false) this.#awaitedMemberId = promotion.formerMemberId;
    const enrolled = this.#parts.wasDown ? await barrier.read((tx) => SECONDARIES.list(tx)) : [];
    assert(this.#state.kind === 'new', 'a role starts once');
    const checking = { kind: 'checking', ended: this.#check.beginRound(enrolled) } as const;
    this.#state = checking;
    await this.#drAddresses.load();
    this.absences.watch(this.#scope.signal, () => void this.#recordAbsences());
    await this.#recordAbsences();
    await this.server.port.open();
    this.server.issuer.start(this.#scope);
    if (this.row.formerly !== undefined) this.#announce(this.row.formerly, promotion?.formerMemberId);
    const jobs = new Jobs(env, 'replication', this.#scope);
    const failure = ['error', 'a task of the performance primary failed; retrying'] as const;
    jobs.every(INDEX_IDLE_MS, {
      name: 'close idle Merkle indexes',
      failure,
      run: async () => this.#source.sweep(),
    });
    jobs.every(HEARTBEAT_MS, {
      name: 'store the DR addresses',
      failure,
      run: () => this.#drAddresses.store(),
    });
    jobs.every(HEARTBEAT_MS, {
      name: 'record absent secondaries',
      failure,
      run: () => this.#recordAbsences(),
    });
    this.#check.watch();
    await checking.ended;
    if (this.#state === checking) this.#state = { kind: 'serving' };
  }

  async stop(): Promise<void> {
    const ended = this.#scope.end();
    this.#source.close();
    await ended;
    await this.server.port.close();
  }

  /**
   * After a process pause, returns a promise that resolves once this cluster has checked that it was not replaced. Undefined if
   * requests need not wait.
   */
  settled(): Promise<void> | undefined {
    return this.#check.settled();
  }

  resetIndexes(): void {
    this.#source.reset();
  }

  /** Returns the WAL index of the last write to the shared data. */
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

  /**
   * Tells the secondaries that this primary has stopped, and returns the write that completes the role change. Call it after this
   * cluster is stored as a former primary.
   */
  async retire(): Promise<(tx: Tx) => Promise<void>> {
    const stoppedAt = { epoch: this.#deps.barrier.ledger.head().epoch, index: this.lastShared() };
    const { isPrimary, report } = await this.#parts.fencer.fencingState();
    assert(!isPrimary, 'a primary stops its shared writes before it names the last one');
    await Promise.all(
      this.server.sessions.allConnected().map((one) => one.notifyStopped({ ...report, stoppedAt })),
    );
    return async (tx) => storeProgress(tx, { ...NO_PROGRESS, stoppedAt });
  }

  /** Ends this role if the cluster was fenced. The role change waits for this role's tasks, so it must not run as one of them. */
  #endIfFenced({ isPrimary }: FencingState): void {
    if (isPrimary || this.#state.kind === 'retiring') return;
    this.#state = { kind: 'retiring' };
    this.#check.endRound();
    const isDue = () => !this.#scope.signal.aborted;
    this.retire()
      .then((write) => {
        const change = () =>
          this.#parts.changeRole('fenced by a newer performance primary', isDue, () =>
            this.#deps.barrier.transact(write),
          );
        // Shared data is read-only already, so a new call could not store what it changes in an external system.
        return isDue() ? (this.#deps.drain?.(change, { closesAtOnce: true }) ?? change()) : undefined;
      })
      .catch((error: unknown) => {
        // Shared data stays read-only, and the next peer starts another attempt.
        this.#state = { kind: 'serving' };
        if (isDue()) this.#failed('could not end the role of a fenced performance primary')(error);
      });
  }

  #announce(link: PrimaryLink, formerMemberId: string | undefined): void {
    const isFollowing = () =>
      this.server.sessions.allConnected().some(({ hello }) => hello.memberId === formerMemberId);
    const answered = (fencingState: FencingState) => this.#endIfFenced(fencingState);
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
    this.#check.frameReceived(hello.secondaryId);
    // Only another secondary's report may show that this cluster has started on an old disk.
    if (this.#state.kind === 'checking') await this.#state.ended;
  }

  async #pinged({ secondaryId, memberId }: Hello, { root }: Ping): Promise<void> {
    this.#check.frameReceived(secondaryId);
    if (root === undefined || memberId !== this.#awaitedMemberId) return;
    await recordRejoin(this.#deps.barrier);
    this.#awaitedMemberId = undefined;
  }

  /** A role that stops closes its own connections, which does not count as an absence. */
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
