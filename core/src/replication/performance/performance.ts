/**
 * The facade of performance replication on one cluster, used by the node and the kernel. The commands in `commands/` take
 * its `roles`.
 */

import type { PerformanceStatus } from '@holdfast/api/performance-status';
import { Refusal } from '../../base/refusal.ts';
import type { Json } from '../../model/logical/request.ts';
import type { ReadTx } from '../../storage/barrier/store.ts';
import type { WalFollower } from '../sync/retention.ts';
import { Conflicts } from './conflicts.ts';
import { awaitsRelease } from './departures/released.ts';
import type { PerformanceDeps } from './deps.ts';
import { undecidedFilters } from './filters/lost-filters.ts';
import { filterPurge } from './filters/withheld.ts';
import type { SessionView } from './primary/change-sender.ts';
import { awaitFilterDurability } from './primary/filter-durability.ts';
import { PerformanceRoleMachine } from './role-machine.ts';
import type { RoleRow } from './rows.ts';
import { NoPrimary } from './secondary/calls.ts';
import type { CallResult } from './secondary/secondary-role.ts';
import { performanceHealthOf, performanceStatusOf } from './status.ts';
import { PERFORMANCE_TEXT } from './texts.ts';

export class Performance {
  readonly roles: PerformanceRoleMachine;
  readonly #conflicts: Conflicts;

  constructor(deps: PerformanceDeps) {
    this.roles = new PerformanceRoleMachine(deps);
    this.#conflicts = new Conflicts(deps);
  }

  mode(): RoleRow['mode'] {
    return this.roles.row().mode;
  }

  /** The mode in the status. During a role change that is still the old one. */
  reportedMode(): RoleRow['mode'] {
    return this.roles.latest()?.kind ?? this.mode();
  }

  /** The replication set's ID. Empty outside a set, and while this cluster is still joining one. */
  setId(): string {
    const row = this.roles.row();
    return row.mode === 'primary' || row.mode === 'secondary' ? row.setId : '';
  }

  /** Whether this is a secondary whose shared data is incomplete during a sync, and must not be served. */
  isPartial(): boolean {
    return this.roles.secondary()?.applier.isPartial === true;
  }

  /** Whether this is a secondary that is receiving from its primary. */
  isConnected(): boolean {
    const session = this.roles.secondary()?.follower?.session;
    return session !== undefined && !session.isSilent && !session.isPaused;
  }

  /** On a secondary: makes a remote call to the primary. See `PerformanceSecondaryRole.call`. */
  call(name: string, body: Json, waitMs: number): Promise<CallResult> {
    const completeAt = () => this.roles.secondary()?.applier.progress.completeAt ?? 0;
    return this.roles.secondary()?.call(name, body, waitMs, completeAt) ?? Promise.reject(new NoPrimary());
  }

  /** The latest session of a secondary since this primary started. */
  sessionOf(id: string): SessionView | undefined {
    return this.roles.primary()?.session(id);
  }

  /** Whether a secondary may still need the data of a disabled mount. */
  async awaitsRelease(tx: ReadTx, uuid: string): Promise<boolean> {
    return (
      this.mode() === 'primary' && awaitsRelease(tx, uuid, (id) => this.sessionOf(id)?.heartbeat?.released)
    );
  }

  /** Whether this cluster listens on the cluster port, as a current or former primary does. */
  listens(): boolean {
    const row = this.roles.row();
    return row.mode === 'primary' || (row.mode === 'secondary' && row.former !== undefined);
  }

  /**
   * On a primary after a process pause, returns a promise that resolves once it has checked that it was not replaced. Requests
   * must wait for it. Undefined if they need not wait.
   */
  settled(): Promise<void> | undefined {
    return this.roles.primary()?.settled();
  }

  /** The fields that sys/health adds. On a secondary they describe the link to its primary. */
  health(): Json {
    return performanceHealthOf(this.roles);
  }

  /** Call it after the ledger's Merkle index was rebuilt. */
  reindexed(): void {
    const role = this.roles.running();
    if (role?.kind !== 'bootstrapping') role?.resetIndexes();
  }

  /** Returns the WAL position of each secondary, so that the entries that it still needs are retained. */
  async followers(): Promise<readonly WalFollower[]> {
    return this.roles.primary()?.server.followers() ?? [];
  }

  /**
   * Waits until the changed paths filters of the secondaries `ids` can no longer be lost, and returns warnings. See
   * `awaitFilterDurability`.
   */
  async confirmFilters(ids: readonly string[]): Promise<readonly string[]> {
    const role = this.roles.latest();
    if (role?.kind === 'secondary' && role.row.former !== undefined)
      throw new Refusal(504, PERFORMANCE_TEXT.filterUnconfirmed('the secondaries of this demoted primary'));
    if (role?.kind !== 'primary') return [];
    return (await Promise.all(ids.map((id) => awaitFilterDurability(this.roles.deps, role, id)))).flat();
  }

  async status(): Promise<PerformanceStatus> {
    const status = await performanceStatusOf(this.roles);
    if (status.mode === 'disabled' || status.mode === 'bootstrapping' || this.isPartial()) return status;
    const conflicts = await this.#conflicts.list();
    const { barrier } = this.roles.deps;
    const undecided = await barrier.read(undecidedFilters);
    const paused = undecided.filter((filter) => filter.undecided?.pause);
    const purge = await barrier.read(filterPurge);
    return {
      ...status,
      ...conflicts,
      ...(undecided.length > 0 && { undecided_filters: undecided.map(({ id }) => id) }),
      ...(paused.length > 0 && { paused_secondaries: paused.map(({ id }) => id) }),
      ...(purge && { filter_purge: purge }),
    };
  }
}
