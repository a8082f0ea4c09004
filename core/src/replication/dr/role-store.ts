/**
 * The stored DR role of this cluster (the role row), and its copy in memory. Nothing else writes it, except that restoring
 * another cluster's snapshot copies that cluster's row along as ciphertext, to be loaded at the next unseal.
 *
 * Invariants
 *   R9  The role changes in one transaction, and only as the table in role.ts allows.
 *   R8  The ledger is frozen before the row says fenced, and only a role change removes the fence.
 *   -   Memory follows the disk. The exceptions are a fence that could not be stored, and the time at which a successor
 *       was last heard from.
 */

import { assert } from '../../base/assert.ts';
import type { Bytes } from '../../base/bytes.ts';
import type { BarrierControl } from '../../storage/barrier/barrier.ts';
import { getJson, jsonEntry, renamed } from '../../storage/barrier/json-entry.ts';
import type { ReadTx, Store, Tx } from '../../storage/barrier/store.ts';
import { hasReachedEpoch } from './fencing/threat.ts';
import { isLegal, type Mode, type Role, type Transition } from './role.ts';
import {
  DISABLED,
  type FencedState,
  fenceIn,
  ROLE_KEY,
  type RoleRow,
  type Succession,
  type Successor,
} from './rows.ts';

type RowOf<M extends Mode> = Extract<RoleRow, { readonly mode: M }>;
/** Receives the stored row and returns the new one, or undefined to leave it unchanged. */
type Amendment<M extends Mode> = (stored: RowOf<M>) => RowOf<M> | undefined;

/** Fields that are stored under another name. Earlier releases read the row too. */
const STORED_NAMES = new Map([
  ['formerPrimary', 'reign'],
  ['formerSecondaries', 'witnesses'],
]);
const FIELD_NAMES = new Map([...STORED_NAMES].map(([field, stored]) => [stored, field]));

export class RoleStore {
  readonly #barrier: BarrierControl;
  #row: RoleRow = DISABLED;

  constructor(barrier: BarrierControl) {
    this.#barrier = barrier;
  }

  row(): RoleRow {
    return this.#row;
  }

  /** The current role, as the table in role.ts names it. */
  role(): Role {
    const row = this.#row;
    const { ledger } = this.#barrier;
    switch (row.mode) {
      case 'disabled':
      case 'bootstrapping':
        return row.mode;
      case 'primary':
        return row.fence === undefined ? 'primary' : 'fenced';
      case 'secondary':
        if (row.source !== undefined) return 'warm-standby';
        if (ledger.repairing()) return 'syncing';
        if (row.succession !== undefined && !hasReachedEpoch(ledger.epochs(), row.succession.epoch))
          return 'replaced';
        if (row.link !== undefined) return 'secondary';
        return row.formerPrimary?.successor === undefined ? 'idle' : 'replaced';
    }
  }

  /** Loads the role: after an unseal, after a swap of the data, and on a standby node. */
  async load(): Promise<void> {
    this.#row = await this.#barrier.read(readRole);
  }

  /** Forgets the role when the node is sealed. */
  unload(): void {
    this.#row = DISABLED;
  }

  /** Changes the role in `tx`. Memory follows when it commits. */
  change(tx: Tx, transition: Transition, next: RoleRow): void {
    this.#assertLegal(transition, next);
    writeRole(tx, next);
    tx.afterCommit(() => {
      this.#row = next;
    });
  }

  /** Changes the role in staged data. It takes effect with the swap, which `load` must follow. */
  async stage(staged: Store, transition: Transition, next: RoleRow): Promise<void> {
    this.#assertLegal(transition, next);
    await staged.transact(async (tx) => writeRole(tx, next));
  }

  /** Updates fields within a role. Does nothing when a command has left `mode` meanwhile. */
  async amend<M extends Mode>(mode: M, amendment: Amendment<M>): Promise<void> {
    await this.#barrier.transact((tx) => this.amendIn(tx, mode, amendment));
  }

  /** As `amend`, in the caller's transaction. Resolves with the row that it wrote. */
  async amendIn<M extends Mode>(tx: Tx, mode: M, amendment: Amendment<M>): Promise<RowOf<M> | undefined> {
    const stored = await readRole(tx);
    const next = hasMode(stored, mode) ? amendment(stored) : undefined;
    if (next === undefined) return undefined;
    assert(
      fenceIn(stored) === undefined || fenceIn(next) !== undefined,
      'only a role change removes a fence',
    );
    writeRole(tx, next);
    tx.afterCommit(() => {
      const fence = fenceIn(this.#row);
      this.#row = next;
      if (fence !== undefined && fenceIn(next) === undefined) this.#holdFence(fence);
    });
    return next;
  }

  /** Fences a primary. When that cannot be stored it throws, and the fence holds until the node is sealed. */
  async fence(fence: FencedState): Promise<void> {
    assert(this.#barrier.ledger.frozen(), 'a primary stops its commits before it is fenced');
    try {
      await this.amend('primary', (stored) => ({ ...stored, fence }));
    } finally {
      this.#holdFence(fence);
    }
  }

  /**
   * Records that a fenced primary was contacted by its successor, the promoted cluster. It commits only if the successor or its
   * epoch has changed.
   */
  async noteSuccessor(fence: FencedState): Promise<void> {
    const before = fenceIn(this.#row);
    assert(before !== undefined, 'only a fenced primary has a successor');
    this.#holdFence(fence);
    if (before.epoch?.id === fence.epoch?.id && isSamePeer(before.successor, fence.successor)) return;
    await this.amend('primary', (stored) => stored.fence && { ...stored, fence });
  }

  /** Records that a secondary has learned of a promotion. It is committed only if `isNew`. */
  async notePromotion(succession: Succession, isNew: boolean): Promise<void> {
    assert(this.#row.mode === 'secondary', "only a secondary keeps another one's promotion");
    this.#row = { ...this.#row, succession };
    if (isNew) await this.amend('secondary', (stored) => ({ ...stored, succession }));
  }

  #holdFence(fence: FencedState): void {
    if (this.#row.mode === 'primary') this.#row = { ...this.#row, fence };
  }

  #assertLegal(transition: Transition, next: RoleRow): void {
    const from = this.role();
    assert(isLegal(from, transition, next.mode), `${transition} cannot lead from ${from} to ${next.mode}`);
  }
}

/** The role as `tx` sees it, `disabled` when none is stored. */
export async function readRole(tx: ReadTx): Promise<RoleRow> {
  const stored = await getJson<object>(tx, ROLE_KEY);
  // Only `storedForm` of a RoleRow is written under this key.
  const row = stored === undefined ? DISABLED : (renamed(stored, FIELD_NAMES) as RoleRow);
  const isStandIn = row.mode === 'primary' && row.demoting !== undefined && row.fence?.from === '';
  return isStandIn && row.fence?.epoch === undefined ? { ...row, fence: undefined } : row;
}

/** Encodes a row for disk and snapshots. */
export function storedForm(row: RoleRow): Bytes {
  return jsonEntry(renamed(withStandInFence(row), STORED_NAMES));
}

/** A node of 0.5.0 would ignore `demoting` when it takes over, so the stored row also has a fence that nobody reported. */
function withStandInFence(row: RoleRow): RoleRow {
  if (row.mode !== 'primary' || row.demoting === undefined || row.fence !== undefined) return row;
  return { ...row, fence: { time: row.demoting, reason: 'log', epoch: undefined, from: '' } };
}

function writeRole(tx: Tx, row: RoleRow): void {
  if (row.mode === 'disabled') tx.delete(ROLE_KEY);
  else tx.put(ROLE_KEY, storedForm(row));
}

function hasMode<M extends Mode>(row: RoleRow, mode: M): row is RowOf<M> {
  return row.mode === mode;
}

function isSamePeer(one: Successor | undefined, other: Successor | undefined): boolean {
  return JSON.stringify({ ...one, heard: 0 }) === JSON.stringify({ ...other, heard: 0 });
}
