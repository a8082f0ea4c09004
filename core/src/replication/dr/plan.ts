/**
 * A role change, as a command hands it to the DrRoleMachine. Exactly one step commits. A failure before it leaves the old role,
 * and everything after it is repeated by the next start. The steps run in this order: stop the old role, `prepare`, `commit`,
 * `reopen`, start the new role. So a crash leaves one role or the other (R9).
 */
import type { Tx } from '../../storage/barrier/store.ts';
import type { Transition } from './role.ts';
import type { RoleRow } from './rows.ts';

/** Writes the new role row in `tx`. Only the commit step of a plan gets one. */
export type SetRole = (tx: Tx, row: RoleRow) => void;

export type RoleChangePlan<T = void> = {
  readonly transition: Transition;
  /**
   * The reason that the node logs when it closes its request gate. Absent when the cluster keeps its role, because requests
   * then continue.
   */
  readonly reason?: string;
  /**
   * Stops the old role only after the commit. A demoted primary needs its connections until then, and an initial sync its staged
   * data.
   */
  readonly stopsAfterCommit?: true;
  /** Work that must not overlap with requests or with the old role. */
  prepare?(): Promise<void>;
  commit(setRole: SetRole): Promise<T>;
  /** Undoes `prepare` when the plan fails before its commit. */
  undo?(): Promise<void> | void;
  /** Unseals the data that the commit has swapped in. */
  reopen?(): Promise<void>;
  /** For an initial sync: the primary's root key, which the command has fetched already. */
  readonly rootKey?: Uint8Array;
};

/** Runs a plan. Only the holder of the command lock gets one. */
export type ChangeRole = <T>(plan: RoleChangePlan<T>) => Promise<T>;
