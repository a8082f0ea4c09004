/**
 * The owner of the running DR role. A command, or the end of an initial sync (a bootstrap), describes a role change as a plan.
 * Every plan is one call of `#transition`: stop the old role, commit, start the new one. The node holds requests meanwhile.
 *
 * Invariants
 *   C14  Only the command that holds the lock can change the role.
 *   R10  The ledger is frozen in every role that does not accept writes.
 *   R7   The epoch never decreases, unless the data is replaced by a primary's. A promotion increases it.
 *   R4   A command and its plan see a head that covers every WAL entry which this cluster has acknowledged.
 */

import { assert } from '../../base/assert.ts';
import type { Signal } from '../../base/env.ts';
import { Jobs } from '../../base/jobs.ts';
import { HEARTBEAT_MS } from '../../base/limits.ts';
import { sealedRefusal } from '../../base/refusal.ts';
import { RoleRunner } from '../skeleton/role-runner.ts';
import type { DrState } from './context.ts';
import { deleteCopyNotes } from './copy-state.ts';
import { finishDemotion } from './demotion.ts';
import { fenceIfOriginalRuns } from './fencing/copy.ts';
import { runHousekeeping } from './housekeeping.ts';
import { loadLastQuorum } from './keys/last-quorum.ts';
import type { DrParts } from './parts.ts';
import type { ChangeRole, RoleChangePlan } from './plan.ts';
import { DrPrimaryRole, type StartCause } from './primary/primary-role.ts';
import type { SessionView } from './primary/session-view.ts';
import { COPY_NOTE } from './restores.ts';
import { mustAllow, type Role } from './role.ts';
import { type RoleRow, sourceIn } from './rows.ts';
import { DrBootstrap } from './secondary/bootstrap.ts';
import { loadStoredKeyring } from './secondary/keyring-reloader.ts';
import { DrSecondaryRole } from './secondary/secondary-role.ts';
import { type LastView, loadView, retainedView, type SecondaryView } from './secondary/view.ts';
import { SourceBootstrap } from './source/bootstrap.ts';
import { forgetSource } from './source/rows.ts';
import { WarmStandbyRole } from './source/standby-role.ts';
import { TEXT } from './texts.ts';

type RunningRole =
  DisabledRole | DrPrimaryRole | DrSecondaryRole | DrBootstrap | WarmStandbyRole | SourceBootstrap;

export class DrRoleMachine implements DrState {
  readonly #parts: DrParts;
  /** Open from an unseal to the next seal. A stopping secondary hands over its last view of the primary. */
  readonly #runner = new RoleRunner<RunningRole, LastView>((role) =>
    role.kind === 'secondary' ? { row: this.row(), view: role.view() } : undefined,
  );

  constructor(parts: Omit<DrParts, 'state'>) {
    this.#parts = { ...parts, state: this };
  }

  /** Runs `work` when no other command runs. It checks and prepares, and then may pass a plan to `change`. */
  command<T>(work: (change: ChangeRole) => Promise<T>): Promise<T> {
    return this.#runner.command(async () => {
      await this.#parts.deps.barrier.ledger.inbox?.drain();
      // After a failure the role stays `syncing`, and the command decides by that.
      await this.secondary()
        ?.endInterruptedSync()
        .catch(() => undefined);
      return work((plan) => this.#change(plan));
    });
  }

  async #change<T>(plan: RoleChangePlan<T>): Promise<T> {
    if (this.signal().aborted) throw sealedRefusal();
    if (plan.reason === undefined) return this.#transition(plan);
    // The node holds new requests and ends its own jobs. Afterwards it starts those of the new role and admits requests again.
    return this.#parts.deps.changeRole(plan.reason, () => this.#transition(plan));
  }

  async #transition<T>(plan: RoleChangePlan<T>): Promise<T> {
    const { deps, log } = this.#parts;
    const epoch = () => deps.barrier.ledger.head().epoch.counter;
    const before = epoch();
    const step = <R>(name: string, run: () => Promise<R>) => {
      log.write('debug', `${plan.transition}: ${name}`);
      return run();
    };
    let result: T;
    try {
      if (!plan.stopsAfterCommit) await step('stop', () => this.#runner.stop());
      // A secondary acknowledges WAL entries until it has stopped.
      await deps.barrier.ledger.inbox?.drain();
      if (this.row().mode === 'secondary' && !plan.stopsAfterCommit) await loadStoredKeyring(deps.barrier);
      if (this.role() === 'warm-standby')
        await step('settle', () => this.#parts.source.settle(this.signal()));
      if (plan.prepare) await step('prepare', plan.prepare);
      result = await step('commit', () => this.#commit(plan));
    } catch (error) {
      await plan.undo?.();
      if (!plan.stopsAfterCommit) await this.#startRole('restart');
      throw error;
    }
    assert(plan.transition === 'finish-bootstrap' || epoch() >= before, 'the epoch never decreases');
    assert(plan.transition !== 'promote' || epoch() > before, 'a promotion opens a new epoch');
    try {
      if (plan.stopsAfterCommit) await step('stop', () => this.#runner.stop());
      if (plan.reopen) await step('reopen', plan.reopen);
      await step('start', () => this.#startRole(plan.transition, plan.rootKey));
      if (this.#parts.source.follower && !sourceIn(this.row())) await this.#parts.source.close();
    } catch (error) {
      // The change is durable, so the command has succeeded. `recover` or the next unseal starts the role.
      log.write('error', `${plan.transition}: could not start the new role`, { error: String(error) });
    }
    return result;
  }

  #commit<T>(plan: RoleChangePlan<T>): Promise<T> {
    const { store } = this.#parts;
    return plan.commit((tx, row) => {
      assert(plan.reason !== undefined || row.mode === store.row().mode, 'the mode changes behind the gate');
      store.change(tx, plan.transition, row);
      if (sourceIn(store.row()) && !sourceIn(row)) forgetSource(tx);
      // A restored copy of another cluster is an ordinary secondary once it follows a primary, so its marker is deleted.
      if (row.mode === 'secondary' && row.link !== undefined) {
        tx.delete(COPY_NOTE.key);
        deleteCopyNotes(tx);
      }
    });
  }

  async #startRole(cause: StartCause, rootKey?: Uint8Array): Promise<void> {
    // The node is being sealed. The next unseal starts the stored role.
    if (this.signal().aborted) return;
    if (cause !== 'unseal' && cause !== 'takeover' && !this.#parts.deps.barrier.sealed())
      await this.#parts.copyState.load();
    const role = this.#createRole(cause, rootKey);
    await this.#runner.start(role, () => {
      this.#parts.observer.roleStarting();
      return role.start();
    });
    const acceptsWrites = this.role() === 'primary' || this.role() === 'disabled';
    assert(acceptsWrites || this.#parts.deps.barrier.ledger.frozen(), 'only a primary has an open ledger');
  }

  #createRole(cause: StartCause, rootKey: Uint8Array | undefined): RunningRole {
    const row = this.row();
    switch (row.mode) {
      case 'disabled':
        return new DisabledRole(this.#parts);
      case 'primary':
        return new DrPrimaryRole(this.#parts, row, cause, () => this.#endJobsOfPrimary());
      case 'secondary':
        if (row.source !== undefined) return new WarmStandbyRole(this.#parts);
        return new DrSecondaryRole(this.#parts, row, this.view());
      case 'bootstrapping':
        if (row.source !== undefined) return new SourceBootstrap(this.#parts, (work) => this.command(work));
        return new DrBootstrap(this.#parts, row, rootKey, (work) => this.command(work));
    }
  }

  /** A fenced primary keeps its DR role, but the node must end its jobs. The peer that fenced it does not wait for that. */
  #endJobsOfPrimary(): void {
    const { deps, log } = this.#parts;
    this.#runner.scope.run(
      () => deps.changeRole('fenced', async () => undefined),
      (error) =>
        log.write('error', 'could not end the jobs of this fenced primary', { error: String(error) }),
    );
  }

  /** Loads the role and starts it. `takeover`: another node of this cluster was active until a moment ago. */
  start(cause: 'unseal' | 'takeover'): Promise<void> {
    const { deps, store, grantor, stranded, copy, observer } = this.#parts;
    return this.#runner.command(async () => {
      this.#runner.open();
      await store.load();
      await this.#parts.copyState.load();
      const wasDemoting = await finishDemotion(this.#parts);
      grantor.started();
      await fenceIfOriginalRuns(this.#parts);
      this.#watchForPauses();
      this.#runner.remember({ row: this.row(), view: await loadView(deps.barrier, deps.env.clock) });
      await stranded.recount();
      await copy.load();
      await loadLastQuorum(deps);
      await observer.started(this.signal());
      if (wasDemoting)
        observer.event('demoted', 'warn', TEXT.demotionFinished(deps.barrier.ledger.head().index));
      runHousekeeping(this.#parts, this.#runner.scope, async () => (await this.primary()?.followers()) ?? []);
      await this.#startRole(cause);
    });
  }

  /** Watches for process pauses across roles, so that a primary also notices a pause between its stop and its restart (R8). */
  #watchForPauses(): void {
    const { deps, pause } = this.#parts;
    // Time spent sealed or as a standby node is not a pause, and only a primary has to act on one.
    pause.detected();
    new Jobs(deps.env, 'replication', this.#runner.scope).every(HEARTBEAT_MS, {
      name: 'check for a process pause',
      run: async () => void (this.row().mode === 'primary' ? pause.sample() : pause.detected()),
      failure: ['error', 'could not check for a process pause'],
    });
  }

  /** Stops the role because the node is being sealed. */
  async stop(): Promise<void> {
    const { store, guard, keys, observer, source } = this.#parts;
    // The node may be stopping because it has lost its storage.
    await this.secondary()
      ?.saveContact()
      .catch(() => undefined);
    this.#runner.abort();
    // A command that is under way ends first, so that nothing it starts is left behind.
    await this.#runner.command(async () => {
      try {
        await this.#runner.close();
      } finally {
        await observer.stopped();
        keys.forget();
        store.unload();
        guard.wake();
        this.#runner.remember(undefined);
        if (source.follower) await source.close();
      }
    });
  }

  /** The `recover` command starts the same role again. It commits nothing, so it needs no plan. */
  restart(): Promise<void> {
    return this.#runner.command(async () => {
      mustAllow(this.role(), 'recover');
      await this.#runner.stop();
      await this.#startRole('restart');
    });
  }

  role(): Role {
    return this.#parts.store.role();
  }

  row(): RoleRow {
    return this.#parts.store.row();
  }

  view(): Readonly<SecondaryView> {
    if (sourceIn(this.row()) !== undefined) return this.#parts.source.view();
    const { role, last } = this.#runner.state;
    if (role?.kind === 'secondary' || role instanceof DrBootstrap) return role.view();
    return retainedView(last, this.row());
  }

  sessions(): readonly SessionView[] {
    return this.primary()?.sessions() ?? [];
  }

  signal(): Signal {
    return this.#runner.scope.signal;
  }

  /**
   * Resolves when a primary has finished checking that no other cluster was promoted. Undefined when there is nothing to wait
   * for.
   */
  settled(): Promise<void> | undefined {
    return this.primary()?.settled();
  }

  /** Defined for as long as this node listens on the cluster port as a primary, fenced or not. */
  primary(): DrPrimaryRole | undefined {
    return this.#runner.role('primary');
  }

  secondary(): DrSecondaryRole | undefined {
    return this.#runner.role('secondary');
  }
}

/**
 * The role of a cluster without DR replication. Its start clears the tracking of unreplicated key material and lets the ledger
 * accept writes. It runs no tasks.
 */
class DisabledRole {
  readonly kind = 'disabled';
  readonly #parts: DrParts;

  constructor(parts: DrParts) {
    this.#parts = parts;
  }

  async start(): Promise<void> {
    await this.#parts.keys.begin();
    this.#parts.deps.barrier.ledger.resume();
  }

  async stop(): Promise<void> {}
}
