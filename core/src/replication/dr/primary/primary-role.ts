/**
 * A primary, fenced or not, from its start to its stop. It serves the secondaries, announces its epoch to former primaries, and
 * checks that no other cluster was promoted: at its start, and again after a process pause. A copy (`copyOf`) is a primary that
 * was restored from a snapshot on another server: it opens its own epoch after that check. Siblings are the other secondaries of
 * this cluster's former primary.
 *
 * Invariants
 *   R8   While a check runs or a fence is being raised, `settled` holds every request and every response.
 *   R11  Secondaries learn of the last WAL entry only after the demotion is durable.
 */

import { assert } from '../../../base/assert.ts';
import { Jobs } from '../../../base/jobs.ts';
import { HEARTBEAT_MS } from '../../../base/limits.ts';
import { Refusal } from '../../../base/refusal.ts';
import { createScope, type Scope } from '../../../base/scope.ts';
import { StartupCheck } from '../../skeleton/startup-check.ts';
import type { StrandedRows } from '../../skeleton/stranded/rows.ts';
import type { WalFollower } from '../../sync/retention.ts';
import { openEpochOfCopy } from '../fencing/copy.ts';
import { ClusterFencer } from '../fencing/fencer.ts';
import { FormerPeers } from '../fencing/former-peers.ts';
import { type KnownSecondary, listSecondaries } from '../known-secondaries.ts';
import type { DrParts } from '../parts.ts';
import type { Transition } from '../role.ts';
import { maintainRoster } from '../roster.ts';
import type { Peer, PrimaryRow } from '../rows.ts';
import { publishOutOfService } from '../safety/stop-reads.ts';
import { TEXT } from '../texts.ts';
import type { PrimarySide } from '../witness/primary-side.ts';
import { DrServer } from './server.ts';
import type { SessionView } from './session-view.ts';

/** Why a role starts. `takeover`: another node of this cluster was active until a moment ago. */
export type StartCause = 'unseal' | 'takeover' | 'restart' | Transition;

/** The peer that is named when the witness reports a newer epoch. */
const WITNESS_PEER: Peer = { clusterId: 'witness', apiAddress: '', clusterAddresses: [] };

export class DrPrimaryRole {
  readonly kind = 'primary';
  readonly #parts: DrParts;
  /** The row at the start of this role. */
  readonly #row: PrimaryRow;
  readonly #cause: StartCause;
  readonly #scope: Scope;
  readonly #fencer: ClusterFencer;
  readonly #formerPeers: FormerPeers;
  readonly #check: StartupCheck;
  readonly #witness: PrimarySide;
  readonly #server: DrServer;

  constructor(parts: DrParts, row: PrimaryRow, cause: StartCause, fenced: () => void) {
    const { env } = parts.deps;
    this.#parts = parts;
    this.#row = row;
    this.#cause = cause;
    this.#scope = createScope(parts.state.signal());
    this.#check = new StartupCheck(env, this.#scope, parts.pause, () =>
      this.#recheckAfterPause().finally(() => this.#fencer.idle()),
    );
    this.#fencer = new ClusterFencer(parts, { ended: () => this.#check.endRound(), fenced });
    this.#formerPeers = new FormerPeers(parts, row, this.#fencer, this.#scope);
    this.#witness = parts.witness.asPrimary(this.#scope, (epoch) =>
      this.#fencer.fence({ kind: 'epoch', epoch }, WITNESS_PEER),
    );
    this.#server = new DrServer({
      ...parts,
      row() {
        const stored = parts.store.row();
        // A demoted primary keeps its port for a moment.
        return stored.mode === 'primary' ? stored : row;
      },
      identity: parts.self.identity(row.setId),
      fencer: this.#fencer,
      formerPeers: this.#formerPeers,
      check: this.#check,
      witness: this.#witness,
    });
  }

  async start(): Promise<void> {
    const { deps, keys, guard, store } = this.#parts;
    guard.begin();
    await this.#beginStartupCheck();
    this.#check.watch();
    if (deps.otherAddresses !== undefined) {
      // A store that hangs must not hold up the end of this role. After a failure the next tick tries again.
      const ignore = () => undefined;
      const jobs = new Jobs(deps.env, 'replication', this.#scope);
      const run = async () =>
        void jobs.track('publish the service state', () => publishOutOfService(guard, store)).catch(ignore);
      jobs.every(HEARTBEAT_MS, { name: 'schedule the service state', run, failure: ignore });
    }
    await keys.begin();
    await guard.recount();
    await this.#fencer.applyToLedger();
    this.#witness.start();
    // Wait briefly for the write lease, so that the first health check finds it renewed.
    if (guard.isRegaining()) this.#hold(guard.until(() => !guard.isRegaining(), HEARTBEAT_MS));
    maintainRoster(this.#parts, this.#scope);
    this.#formerPeers.start();
    this.#server.start();
  }

  async stop(): Promise<void> {
    const { deps, log, state } = this.#parts;
    if (state.row().mode === 'primary') {
      // The role may restart without a check, so a running check must finish.
      await this.#check.pending()?.catch(() => undefined);
    } else if (!this.#fencer.isFenced()) {
      // Only after the commit: a primary that crashes earlier remains the primary, and a secondary that believed that it had been
      // demoted would not notify it of a promotion.
      await this.#server.seal(deps.barrier.ledger.head()).catch((error: unknown) => {
        log.write('error', 'could not tell the secondaries of the demotion', { error: String(error) });
      });
    }
    await this.#scope.end();
    await this.#server.stop();
    await this.#fencer.idle();
  }

  /** Resolves when this primary may respond to requests. Undefined when it may respond at once. */
  settled(): Promise<void> | undefined {
    const checked = this.#check.settled();
    return this.#fencer.isRaising() ? this.#fencer.idle() : checked;
  }

  /** Stops commits for a demotion. */
  freeze(): Promise<void> {
    return this.#parts.deps.barrier.ledger.freeze(new Refusal(400, TEXT.pathDisabled));
  }

  /** Sends the remaining WAL entries. Resolves with the ids of the secondaries that did not confirm them in time. */
  drain(): Promise<readonly string[]> {
    const { ledger } = this.#parts.deps.barrier;
    assert(ledger.frozen(), 'a primary stops its commits before it drains');
    return this.#server.drain(ledger.head());
  }

  /** Accepts writes again after a demotion that failed, unless it was fenced meanwhile, or is still marked as demoting. */
  async resume(): Promise<void> {
    if (!this.#fencer.isFenced()) await this.#fencer.applyToLedger();
  }

  sessions(): readonly SessionView[] {
    return this.#server.sessions.views();
  }

  /** Returns the WAL positions that the secondaries still need. */
  async followers(): Promise<readonly WalFollower[]> {
    return this.#server.sessions.followers(await this.#parts.deps.barrier.read(listSecondaries));
  }

  /** Returns a reader for the stranded sets that the secondary `id` keeps. */
  strandedRows(id: string): StrandedRows {
    return this.#server.sessions.strandedRows(id);
  }

  /**
   * Repairs damaged entries with the copies of the secondary `id`, and resolves with their number. Undefined if it is not
   * connected.
   */
  repairFrom(id: string): Promise<number> | undefined {
    return this.#server.sessions.connected(id)?.repair();
  }

  /** Closes the connection of a revoked secondary. */
  disconnect(id: string): void {
    this.#server.sessions.remove(id);
  }

  async #beginStartupCheck(): Promise<void> {
    const { copyOf, formerSecondaries = [] } = this.#row;
    if (this.#cause === 'promote') {
      // The secondaries that it had as a primary before may know of a newer epoch.
      this.#hold(this.#querySecondaries(formerSecondaries));
    } else if (this.#cause === 'unseal' || (this.#cause === 'takeover' && copyOf !== undefined)) {
      // A restored copy that has not served yet checks on whichever of its nodes becomes active.
      const secondaries = await this.#parts.deps.barrier.read(listSecondaries);
      this.#hold(this.#queryAllPeers(secondaries).then(() => this.#beginWritingAsCopy()));
    }
  }

  async #beginWritingAsCopy(): Promise<void> {
    // Check for a newer epoch before opening one.
    await this.#fencer.idle();
    if (!this.#scope.signal.aborted) await openEpochOfCopy(this.#parts);
  }

  /**
   * Repeats the startup check after a process pause. Responses from before the pause are stale, even those still in transit, so
   * every secondary has to reconnect.
   */
  async #recheckAfterPause(): Promise<void> {
    const { deps, log, state } = this.#parts;
    if (state.role() !== 'primary') return;
    log.write('warn', 'this process was paused; asking the secondaries whether another cluster was promoted');
    const secondaries = await deps.barrier.read(listSecondaries);
    if (this.#scope.signal.aborted) return;
    const asked = this.#queryAllPeers(secondaries);
    this.#server.port.hangUp();
    await asked;
  }

  async #queryAllPeers(secondaries: readonly KnownSecondary[]): Promise<void> {
    await Promise.all([this.#querySecondaries(secondaries), this.#formerPeers.askSiblings()]);
  }

  async #querySecondaries(secondaries: readonly KnownSecondary[]): Promise<void> {
    const row = this.#parts.state.row();
    if (row.mode !== 'primary' || row.fence !== undefined) return;
    await this.#check.beginRound(secondaries, row.copied === true);
  }

  /** Holds requests until `asked` resolves, and until a fence that a response has caused is in place. */
  #hold(asked: Promise<void>): void {
    this.#check.holdUntil(asked.then(() => this.#fencer.idle()));
  }
}
