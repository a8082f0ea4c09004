/**
 * Starts, stops and changes this cluster's performance replication role: primary, secondary or initial sync. For every role
 * change the node stops the running role, and afterwards starts the one that is stored. So a promoted DR secondary starts it like
 * any other cluster.
 *
 * Invariant: a command, or the running role, changes the role only under the command lock and as `role.ts` allows.
 */

import { assert } from '../../base/assert.ts';
import type { Signal } from '../../base/env.ts';
import { paceOf } from '../../base/pace.ts';
import { localizeDurabilityIndex } from '../../model/mounts/durability.ts';
import { narrowFilters } from '../../model/mounts/paths-filter.ts';
import type { Tx } from '../../storage/barrier/store.ts';
import { RoleRunner } from '../skeleton/role-runner.ts';
import { Departures } from './departures/departures.ts';
import type { ChangeRole, PerformanceDeps } from './deps.ts';
import { SharedDataFencer } from './fencing/fencer.ts';
import { PerformancePrimaryRole } from './primary/primary-role.ts';
import { type Command, mustAllow, OWN_CHANGES } from './role.ts';
import { DISABLED, loadRole, type RoleRow } from './rows.ts';
import { Applier, dropStaged } from './secondary/applier.ts';
import { PerformanceBootstrap } from './secondary/bootstrap.ts';
import { PerformanceSecondaryRole } from './secondary/secondary-role.ts';

export type RunningRole = PerformancePrimaryRole | PerformanceSecondaryRole | PerformanceBootstrap;

/** The node stops its role, commits what `write` writes, and starts the stored role. Only a command gets one. */
type Change = (reason: string, write: (tx: Tx) => Promise<void>) => Promise<void>;

/** The state while no role runs: the stored role, and what came before it. After an `outage` of the cluster a primary checks for a newer epoch. */
type Stopped = { readonly row: RoleRow; readonly after?: RunningRole | 'outage' | undefined };

export class PerformanceRoleMachine {
  readonly deps: PerformanceDeps;
  readonly #fencer: SharedDataFencer;
  /** Holds the machine's one state, and asserts each change of it. It is open while the node's role is active. */
  readonly #runner = new RoleRunner<RunningRole, Stopped>((role) => ({ row: role.row, after: role }));

  constructor(deps: PerformanceDeps) {
    this.deps = deps;
    this.#fencer = new SharedDataFencer(deps);
  }

  /** Returns the stored role (the role row) as last loaded. A secondary's primary address and credentials may have changed since. */
  row(): RoleRow {
    const { role, last } = this.#runner.state;
    return (role ?? last)?.row ?? DISABLED;
  }

  /** Whether this is a former primary that knows of a newer one. */
  isFenced(): boolean {
    const row = this.row();
    return row.mode === 'secondary' && row.former !== undefined && this.#fencer.newer !== undefined;
  }

  /** The node is starting. `wasDown`: the cluster was not serving. */
  nodeStarting(wasDown: boolean): void {
    this.#runner.remember({ row: this.row(), after: wasDown ? 'outage' : undefined });
  }

  /** Whether the stored role has started. False on a DR secondary and during a role change. */
  isStarted(): boolean {
    const { kind } = this.#runner.state;
    return kind === (this.row().mode === 'disabled' ? 'idle' : 'running') && !this.signal().aborted;
  }

  running(): RunningRole | undefined {
    return this.#runner.state.role;
  }

  primary(): PerformancePrimaryRole | undefined {
    return this.#runner.role('primary');
  }

  secondary(): PerformanceSecondaryRole | undefined {
    return this.#runner.role('secondary');
  }

  /** The most recent role, for the status, which is served during a role change too. */
  latest(): RunningRole | undefined {
    const { role, last } = this.#runner.state;
    return last?.after === 'outage' ? undefined : (role ?? last?.after);
  }

  signal(): Signal {
    return this.#runner.scope.signal;
  }

  /** Reads the stored role, and starts nothing. A DR secondary holds its primary's role, and has none until it is promoted. */
  async load(): Promise<void> {
    const { barrier, dr } = this.deps;
    const isDormant = dr.mode() === 'secondary' || dr.mode() === 'bootstrapping';
    const row = isDormant ? DISABLED : await barrier.read(loadRole);
    const after = this.#runner.state.last?.after;
    const staysStopped = row.mode === 'disabled' || dr.service() === 'fenced';
    this.#runner.remember({ row, after: staysStopped && after !== 'outage' ? undefined : after });
    if (row.mode !== 'disabled') await this.#fencer.load();
  }

  /** Starts the role that was loaded. */
  async start(): Promise<void> {
    this.#runner.open();
    const role = await this.#create(this.row());
    if (role === undefined) return this.#runner.remember(undefined);
    // The isolated copy of a drill or restore test has the role, and neither dials nor listens.
    await this.#runner.start(role, async () =>
      this.deps.env.copiedAt === undefined ? role.start() : undefined,
    );
  }

  stop(): Promise<void> {
    return this.#runner.close();
  }

  /** Runs `work` when no other command runs, if the role allows `command` then. */
  command<T>(command: Command, work: (change: Change) => Promise<T>): Promise<T> {
    const { barrier, changeRole } = this.deps;
    return this.#runner.command(() => {
      const replaced = command === 'demote' ? this.secondary()?.replacedText() : undefined;
      const to = mustAllow(this.isFenced() ? 'fenced' : this.row().mode, command, replaced);
      return work((reason, write) =>
        changeRole(reason, () =>
          barrier.transact(async (tx) => {
            await write(tx);
            assert((await loadRole(tx)).mode === to, `${command} stores the mode ${to}`);
          }),
        ),
      );
    });
  }

  /** Closes every connection, clears errors and starts the role again. */
  restart(): Promise<void> {
    return this.#runner.command(() =>
      this.deps.changeRole('performance replication is restarted', async () => undefined),
    );
  }

  /** Runs `work` after the commands that have begun, and before any other. */
  betweenCommands<T>(work: () => Promise<T>): Promise<T> {
    return this.#runner.command(work);
  }

  /** Returns the function with which the role `from` ends itself. */
  #ownChange(from: RoleRow['mode']): ChangeRole {
    const { barrier, changeRole } = this.deps;
    return (reason, isDue, commit) =>
      this.#runner.command(async () => {
        if (!isDue()) return;
        await changeRole(reason, async () => {
          await commit();
          const { mode } = await barrier.read(loadRole);
          assert(OWN_CHANGES[from]?.includes(mode) === true, `only a command turns ${from} into ${mode}`);
        });
      });
  }

  async #create(row: RoleRow): Promise<RunningRole | undefined> {
    const { deps } = this;
    const fencer = this.#fencer;
    const changeRole = this.#ownChange(row.mode);
    // Start the cleanup of removed mounts, which a former secondary must finish too. Not during the initial sync, when the old
    // data is read-only.
    const departures =
      row.mode === 'bootstrapping' ? undefined : await Departures.start(deps, this.#runner.scope);
    if (departures !== undefined && row.mode !== 'secondary') await dropStaged(deps.barrier);
    switch (row.mode) {
      case 'disabled':
        return undefined;
      case 'primary':
        await deps.barrier.transact(async (tx) => {
          await localizeDurabilityIndex(tx);
          await narrowFilters(tx, paceOf(deps.env));
        });
        return new PerformancePrimaryRole(deps, row, {
          fencer,
          changeRole,
          wasDown: this.#runner.state.last?.after === 'outage',
        });
      case 'secondary':
        return new PerformanceSecondaryRole(deps, row, await Applier.load(deps.barrier, departures), fencer);
      case 'bootstrapping':
        return new PerformanceBootstrap(deps, row, changeRole);
    }
  }
}
