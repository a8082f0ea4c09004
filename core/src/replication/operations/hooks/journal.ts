/**
 * The role changes of this cluster and their deliveries, in one row. It is below `own/`, so every node of this cluster has it and
 * no other cluster does. It is outside `own/replication/`, so it survives an initial sync.
 *
 * Invariants
 *   -  An event is the difference between the stored role and the role that this row saw last. So a crash or an election after
 *      the role's commit loses none, and no command has to know of hooks.
 *   -  The row is brought up to date before a role change, and is not written during one, which may swap the data and its keys.
 *   -  The commit that records a role also cancels the deliveries that it makes obsolete.
 */
import type { HookDelivery, HookEventType } from '@holdfast/api/hooks';
import { uuid } from '../../../base/ids.ts';
import { Mutex } from '../../../base/mutex.ts';
import { Wakeup } from '../../../base/wakeup.ts';
import { getJson, putJson } from '../../../storage/barrier/json-entry.ts';
import type { DrContext } from '../../dr/context.ts';
import { epochsWithRestore } from '../../dr/restores.ts';
import type { ReplicationKind } from '../../skeleton/kind.ts';
import type { HookEdge } from './edge.ts';
import { type EpochOrigin, epochOrigin } from './epoch-origin.ts';
import { changeBetween, isSameEpoch, type RoleInEpoch, type Roles, readRoles } from './role-change.ts';

const JOURNAL_KEY = 'own/hooks/journal';
/** The journal keeps as many events as there are workflow reports. Only the events of the current epochs are still retried. */
const EVENTS_MAX = 64;

export type Delivery = Pick<HookDelivery, 'hook' | 'state' | 'attempts' | 'error'> & {
  /** ms since 1970. */
  readonly lastAttempt?: number;
};

export type HookJournalEntry = RoleInEpoch & {
  readonly id: string;
  readonly kind: ReplicationKind;
  readonly type: HookEventType;
  readonly sequence: number;
  /** ms since 1970. */
  readonly time: number;
  readonly deliveries: readonly Delivery[];
};

type Row = { readonly roles: Roles; readonly entries: readonly HookJournalEntry[] };

export class HookJournal {
  /** Woken by each commit. */
  readonly changes: Wakeup;
  readonly #dr: DrContext;
  readonly #edge: HookEdge;
  readonly #mutex = new Mutex();
  /** A copy of the stored row, which only the active node writes. */
  #row: Row | undefined;
  /**
   * The IDs of the epochs in which a snapshot was restored. They are read once, because restoring another cluster's snapshot
   * seals the node.
   */
  #restoredIn: readonly string[] = [];
  #roleChanges = 0;

  /** A new journal is created each time a node becomes active. */
  constructor(dr: DrContext, edge: HookEdge) {
    this.changes = new Wakeup(dr.deps.env.timers);
    this.#dr = dr;
    this.#edge = edge;
  }

  /** Oldest first. */
  entries(): readonly HookJournalEntry[] {
    return this.#row?.entries ?? [];
  }

  /** Returns the origin of a DR epoch in this cluster's history. */
  originOf({ set, epoch }: Pick<RoleInEpoch, 'set' | 'epoch'>): EpochOrigin {
    const { deps, self } = this.#dr;
    const history = deps.barrier.ledger.epochs().filter(({ counter }) => counter <= epoch);
    return epochOrigin(history, self.identity(set).clusterId, this.#restoredIn);
  }

  /** Journals what has changed. It does not wait for a role change that is under way. */
  async record(): Promise<void> {
    if (this.#roleChanges === 0) await this.#mutex.run(() => this.#write());
  }

  /** Brings the journal up to date, then runs `change` while journal writes are blocked. */
  duringRoleChange<T>(change: () => Promise<T>): Promise<T> {
    this.#roleChanges += 1;
    return this.#mutex
      .run(async () => {
        // Hooks never stop a role change. After a failure the next write journals both changes as one.
        await this.#write().catch(() => undefined);
        return change();
      })
      .finally(() => {
        this.#roleChanges -= 1;
      });
  }

  /** Applies `change` to the delivery of event `sequence` to `hook`, and commits it. */
  update(sequence: number, hook: string, change: (stored: Delivery) => Delivery): Promise<void> {
    return this.#mutex.run(() =>
      this.#write((delivery, entry) =>
        entry.sequence === sequence && delivery.hook === hook ? change(delivery) : delivery,
      ),
    );
  }

  async #write(change?: (delivery: Delivery, entry: HookJournalEntry) => Delivery): Promise<void> {
    const { barrier } = this.#dr.deps;
    this.#row ??= await barrier.read(async (tx): Promise<Row> => {
      this.#restoredIn = await epochsWithRestore(tx);
      return (await getJson<Row>(tx, JOURNAL_KEY)) ?? { roles: {}, entries: [] };
    });
    const now = await readRoles(this.#dr, this.#row.roles);
    const row = this.#withRole(this.#withRole(this.#row, 'dr', now.dr), 'performance', now.performance);
    if (row === this.#row && change === undefined) return;
    const entries = row.entries.slice(-EVENTS_MAX).map((entry) => {
      const settle = (delivery: Delivery): Delivery =>
        isObsolete(entry, delivery, row.roles[entry.kind]) ? { ...delivery, state: 'superseded' } : delivery;
      return {
        ...entry,
        deliveries: entry.deliveries.map((one) => settle(change?.(settle(one), entry) ?? one)),
      };
    });
    await barrier.transact(async (tx) => putJson(tx, JOURNAL_KEY, { ...row, entries }));
    this.#row = { ...row, entries };
    this.changes.wake();
  }

  /**
   * Infers the role before a restore. A snapshot has no journal, and the restored primary may open its epoch before this row is
   * first written.
   */
  #roleInSnapshot(now: RoleInEpoch | undefined): RoleInEpoch | undefined {
    return now?.role === 'primary' && this.originOf(now).restored ? { ...now, epochId: '' } : undefined;
  }

  #withRole(row: Row, kind: ReplicationKind, now: RoleInEpoch | undefined): Row {
    const before = row.roles[kind] ?? (kind === 'dr' ? this.#roleInSnapshot(now) : undefined);
    const roles = { ...row.roles, [kind]: now };
    if (before === undefined || now === undefined) return before === now ? row : { ...row, roles };
    const change = changeBetween(before, now);
    if (change === undefined) return row;
    const { clock, entropy } = this.#dr.deps.env;
    const type = `${kind}.${change}` as const;
    const deliveries = this.#edge.hooks
      .filter(({ events }) => events.includes(type))
      .map(({ name }): Delivery => ({ hook: name, state: 'pending', attempts: 0, error: null }));
    const sequence = (row.entries.at(-1)?.sequence ?? 0) + 1;
    const entry = { ...now, id: uuid(entropy), kind, type, sequence, time: clock.now(), deliveries };
    return { roles, entries: [...row.entries, entry] };
  }
}

export function isDeliveryOpen({ state }: Pick<Delivery, 'state'>): boolean {
  return state === 'pending' || state === 'retrying';
}

/**
 * Whether to cancel a delivery. An event that says that this cluster is the primary is cancelled when that role ends. Any other
 * event gets at least one attempt, because a switchover can open the next epoch before it is sent.
 */
function isObsolete(entry: HookJournalEntry, delivery: Delivery, now: RoleInEpoch | undefined): boolean {
  const isCurrent = now !== undefined && isSameEpoch(entry, now);
  if (entry.role === 'primary') return isDeliveryOpen(delivery) && !(isCurrent && now.role === 'primary');
  return delivery.state === 'retrying' && !isCurrent;
}
