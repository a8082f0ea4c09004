/**
 * A secondary, with or without a primary, from its start to its stop. It owns the follower, the task that stays connected to the
 * primary, and the view: what it knows of the primary, including the last contact. While the primary is unreachable it asks the
 * other secondaries (its siblings) whether one of them was promoted.
 *
 * Invariants
 *   R10  The ledger is frozen before the follower starts, so a secondary appends no WAL entry of its own.
 */

import { Jobs } from '../../../base/jobs.ts';
import { HEARTBEAT_MS, IDLE_SAVE_MS, RECONNECT_MS_MAX } from '../../../base/limits.ts';
import { Refusal } from '../../../base/refusal.ts';
import { createScope, type Scope } from '../../../base/scope.ts';
import { putJson } from '../../../storage/barrier/json-entry.ts';
import type { EntrySource } from '../../sync/intact-copies.ts';
import { successorOf } from '../fencing/fence.ts';
import { promotionOf, querySiblings } from '../fencing/siblings.ts';
import { hasReachedEpoch } from '../fencing/threat.ts';
import type { DrParts } from '../parts.ts';
import type { ReportedSuccessor } from '../protocol/handshake.ts';
import { CONTACT_KEY, type Contact, type Link, type SecondaryRow } from '../rows.ts';
import { TEXT } from '../texts.ts';
import type { SecondarySide } from '../witness/secondary-side.ts';
import { DrFollower } from './follower.ts';
import { loadStoredKeyring } from './keyring-reloader.ts';
import { SecondaryTracker } from './tracker.ts';
import { isSaveDue, type SecondaryView } from './view.ts';

/** The interval between routine writes of the contact row. */
const CONTACT_SAVE_MS = 30_000;

export class DrSecondaryRole {
  readonly kind = 'secondary';
  readonly #parts: DrParts;
  readonly #scope: Scope;
  readonly #tracker: SecondaryTracker;
  readonly #witness: SecondarySide;
  /** Undefined without a primary. */
  readonly #follower: DrFollower | undefined;
  #saved: Contact | undefined;

  /** `known` is what this cluster knew of its primary before this start. Earlier errors are dropped. */
  constructor(parts: DrParts, row: SecondaryRow, known: Readonly<SecondaryView>) {
    this.#parts = parts;
    this.#scope = createScope(parts.state.signal());
    this.#tracker = new SecondaryTracker(parts.deps.env.clock, known);
    this.#witness = parts.witness.asSecondary(this.#scope, known.contact?.time);
    this.#follower = row.link && this.#createFollower(row.setId, row.link);
  }

  async start(): Promise<void> {
    const { deps, keys } = this.#parts;
    const { timers } = deps.env;
    await deps.barrier.ledger.freeze(new Refusal(400, TEXT.pathDisabled));
    await this.endInterruptedSync().catch(
      this.#errorLogger('error', 'could not finish the interrupted sync'),
    );
    const jobs = new Jobs(deps.env, 'replication', this.#scope);
    jobs.every(HEARTBEAT_MS, {
      name: 'finish an interrupted sync',
      run: () => this.endInterruptedSync(),
      failure: ['error', 'could not finish the interrupted sync; retrying'],
    });
    // Monitors poll the status, which reads and decrypts some twenty entries each time.
    deps.barrier.setCaching(true);
    await keys.begin();
    this.#witness.start();
    if (this.#follower === undefined) return;
    this.#follower.start();
    this.#scope.run(
      async (signal) => {
        for (;;) {
          if (this.view().connection !== 'ready') await this.askSiblings();
          await timers.sleep(RECONNECT_MS_MAX, signal);
        }
      },
      this.#errorLogger('error', 'stopped asking whether another secondary was promoted'),
    );
    jobs.every(CONTACT_SAVE_MS, {
      name: 'save the progress of replication',
      run: async () => {
        if (isSaveDue(this.view(), this.#saved, deps.barrier.ledger.member === undefined ? 0 : IDLE_SAVE_MS))
          await this.saveContact();
      },
      failure: ['error', 'could not save the progress of replication; retrying'],
    });
  }

  async stop(): Promise<void> {
    this.#parts.deps.barrier.setCaching(false);
    await this.#follower?.stop();
    await this.#scope.end();
  }

  /**
   * Returns the data to a whole copy, the old or the new one, unless a sync is running. A sync does that when it fails, but a
   * full disk refuses that write too, and the primary may never return.
   */
  async endInterruptedSync(): Promise<void> {
    const { barrier } = this.#parts.deps;
    if (!barrier.ledger.repairing() || this.#tracker.isSyncing) return;
    await barrier.ledger.endRepair();
    await loadStoredKeyring(barrier);
  }

  view(): Readonly<SecondaryView> {
    return this.#tracker.snapshot();
  }

  /** Returns the primary as a source of intact entries for a repair, while it is connected. */
  entries(): EntrySource | undefined {
    return this.#follower?.entries();
  }

  /** Stores the last contact with the primary, so that the lag is known after a restart. */
  async saveContact(): Promise<void> {
    const { contact } = this.view();
    if (this.#follower === undefined || contact === undefined) return;
    await this.#parts.deps.barrier.transact(async (tx) => putJson(tx, CONTACT_KEY, contact));
    this.#saved = contact;
  }

  /**
   * Asks the primary's other secondaries, or those at `addresses`, whether one of them was promoted. The round of calls has a
   * time limit.
   */
  async askSiblings(addresses?: readonly string[]): Promise<void> {
    const { deps, self, store } = this.#parts;
    const { env, network, barrier } = deps;
    const row = store.row();
    if (row.mode !== 'secondary' || row.link === undefined) return;
    const asked = addresses ?? row.link.successorsAt;
    if (asked === undefined) return;
    await querySiblings(
      { env, network, barrier, identity: self.identity(row.setId), link: row.link },
      asked,
      async (welcome) => {
        const epoch = promotionOf({ epochs: barrier.ledger.epochs(), head: barrier.ledger.head() }, welcome);
        if (epoch !== undefined) this.#notePromotion({ epoch, peer: welcome });
      },
      this.#scope.signal,
    );
  }

  /** Keeps the newest promotion that this secondary has learned of. */
  #notePromotion({ epoch, peer }: ReportedSuccessor): void {
    const { deps, log, store } = this.#parts;
    const row = store.row();
    // A fenced cluster that was restored from a snapshot names the snapshot's cluster as its successor. This secondary has that
    // epoch already.
    if (row.mode !== 'secondary' || hasReachedEpoch(deps.barrier.ledger.epochs(), epoch)) return;
    const before = row.succession;
    if (before !== undefined && before.epoch.counter > epoch.counter) return;
    const isNew = before?.epoch.id !== epoch.id || before.peer.apiAddress !== peer.apiAddress;
    if (isNew) {
      log.write('warn', 'another secondary was promoted; this one does not follow it yet', {
        primary: peer.apiAddress,
        epoch: epoch.counter,
      });
    }
    this.#scope.run(
      () => store.notePromotion({ epoch, peer: successorOf(peer, deps.env.clock.now()) }, isNew),
      this.#errorLogger('warn', 'could not record which cluster is the new primary'),
    );
  }

  #createFollower(setId: string, link: Link): DrFollower {
    const { deps, self } = this.#parts;
    return new DrFollower(link, {
      ...this.#parts,
      env: deps.env,
      barrier: deps.barrier,
      identity: self.identity(setId),
      tracker: this.#tracker,
      witness: this.#witness,
      saveContact: () => this.saveContact(),
      succeeded: (by) => this.#notePromotion(by),
    });
  }

  #errorLogger(level: 'warn' | 'error', message: string): (error: unknown) => void {
    return (error) => this.#parts.log.write(level, message, { error: String(error) });
  }
}
