/**
 * The owner of the running performance role. The role runs inside the node's active role: the node stops it for every role
 * change, and starts whichever one is stored afterwards. So a promoted DR secondary takes it up like any other.
 */

import { assert } from '../../base/assert.ts';
import type { Signal } from '../../base/env.ts';
import { Mutex } from '../../base/mutex.ts';
import { paceOf } from '../../base/pace.ts';
import { createScope, type Scope } from '../../base/scope.ts';
import { localizeDurabilityIndex } from '../../model/mounts/durability.ts';
import { narrowFilters } from '../../model/mounts/paths-filter.ts';
import type { Tx } from '../../storage/barrier/store.ts';
import { Departures } from './departures/departures.ts';
import type { ChangeRole, PerformanceDeps } from './deps.ts';
import { Fencer } from './fencing/fencer.ts';
import { updatePauseFeature } from './paused-links.ts';
import { PrimaryRole } from './primary/primary-role.ts';
import { DISABLED, loadRole, type RoleRow } from './rows.ts';
import { Applier } from './secondary/applier.ts';
import { Bootstrap } from './secondary/bootstrap.ts';
import { SecondaryRole } from './secondary/secondary-role.ts';

export type RunningRole = PrimaryRole | SecondaryRole | Bootstrap;

export class RoleMachine {
  readonly deps: PerformanceDeps;
  readonly #fencer: Fencer;
  readonly #commands = new Mutex();
  #row: RoleRow = DISABLED;
  #running: RunningRole | undefined;
  /** From a stop until the next role runs. */
  #stopped: RunningRole | undefined;
  #isStarted = false;
  #wasDown = false;
  /** Lasts from a start to the next stop. */
  #scope: Scope = createScope();

  constructor(deps: PerformanceDeps) {
    this.deps = deps;
    this.#fencer = new Fencer(deps);
  }

  /** As it was last loaded. A secondary's link changes without a reload. */
  row(): RoleRow {
    return this.#row;
  }

  /** Whether this is a former primary that knows of a newer one. */
  isFenced(): boolean {
    return (
      this.#row.mode === 'secondary' && this.#row.former !== undefined && this.#fencer.newer !== undefined
    );
  }

  /** The node is starting. `wasDown`: the cluster was not serving, so a primary first checks for a newer epoch. */
  nodeStarting(wasDown: boolean): void {
    this.#wasDown = wasDown;
  }

  /** False on a DR secondary and during a role change. */
  isStarted(): boolean {
    return this.#isStarted;
  }

  running(): RunningRole | undefined {
    return this.#running;
  }

  /** For the status, which is served during a role change too. */
  latest(): RunningRole | undefined {
    return this.#running ?? this.#stopped;
  }

  signal(): Signal {
    return this.#scope.signal;
  }

  /** Reads the stored role, and starts nothing. A DR secondary holds its primary's role, and has none until it is promoted. */
  async load(): Promise<void> {
    const { barrier, dr } = this.deps;
    const isDormant = dr.mode() === 'secondary' || dr.mode() === 'bootstrapping';
    this.#row = isDormant ? DISABLED : await barrier.read(loadRole);
    if (this.#row.mode === 'disabled' || dr.service() === 'fenced') this.#stopped = undefined;
    if (this.#row.mode !== 'disabled') await this.#fencer.load();
  }

  /** Starts the role that was loaded. */
  async start(): Promise<void> {
    assert(this.#running === undefined, 'one performance role runs at a time');
    this.#scope = createScope();
    this.#running = await this.#create(this.#row);
    this.#stopped = undefined;
    this.#isStarted = true;
    this.#wasDown = false;
    // The isolated copy of a drill or restore test has the role, and neither dials nor listens.
    if (this.deps.env.copiedAt === undefined) await this.#running?.start();
  }

  async stop(): Promise<void> {
    this.#isStarted = false;
    await this.#scope.end();
    try {
      await this.#running?.stop();
    } finally {
      this.#stopped = this.latest();
      this.#running = undefined;
    }
  }

  /** Runs `work` when no other command runs. */
  command<T>(work: () => Promise<T>): Promise<T> {
    return this.#commands.run(work);
  }

  /** For commands: the node stops its role, commits what `write` writes, and starts the stored role. */
  change(reason: string, write: (tx: Tx) => Promise<void> = async () => undefined): Promise<void> {
    return this.deps.changeRole(reason, () => this.deps.barrier.transact(write));
  }

  async #create(row: RoleRow): Promise<RunningRole | undefined> {
    const { deps } = this;
    const fencer = this.#fencer;
    const changeRole: ChangeRole = (reason, isDue, commit) =>
      this.command(async () => (isDue() ? deps.changeRole(reason, commit) : undefined));
    // A former secondary finishes its departures. During the initial sync the old data is read-only.
    const departures = row.mode === 'bootstrapping' ? undefined : await Departures.start(deps, this.#scope);
    switch (row.mode) {
      case 'disabled':
        return undefined;
      case 'primary':
        await deps.barrier.transact(async (tx) => {
          await localizeDurabilityIndex(tx);
          await narrowFilters(tx, paceOf(deps.env));
          await updatePauseFeature(deps, tx);
        });
        return new PrimaryRole(deps, row, { fencer, changeRole, wasDown: this.#wasDown });
      case 'secondary':
        return new SecondaryRole(deps, row, await Applier.load(deps.barrier, departures), fencer);
      case 'bootstrapping':
        return new Bootstrap(deps, row, changeRole);
    }
  }
}
