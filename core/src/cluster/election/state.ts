/** The states of a node in the leader election, and the legal transitions between them. */
import { legalTransitions } from '../../base/transitions.ts';
import type { HaMode } from '../../node/ha-mode.ts';
import type { NodeVault } from '../../node/vault.ts';
import type { StandbyLedger } from '../../storage/ledger/standby-ledger.ts';
import type { Leadership } from './leadership.ts';

/** A vault with its ledger. It leads at most once: stepping down replaces it. */
export type VaultInstance = {
  readonly vault: NodeVault;
  readonly ledger: StandbyLedger;
  readonly ha: HaMode;
};

export type Leading = { readonly instance: VaultInstance; readonly leadership: Leadership };

export type ElectionState =
  /** Follows the WAL of the active node, sealed or not, and polls for the lease. */
  | { readonly kind: 'standby'; readonly instance: VaultInstance }
  /** Holds the lease, catches up and starts its role. */
  | ({ readonly kind: 'taking-over' } & Leading)
  | ({ readonly kind: 'active' } & Leading)
  /** Holds the lease only to initialize an empty storage. */
  | ({ readonly kind: 'initializing' } & Leading)
  /** Closes the instance that wrote, and opens a new one for reading. */
  | ({ readonly kind: 'stepping-down' } & Leading);

export type ElectionStateKind = ElectionState['kind'];

export const assertTransition = legalTransitions<ElectionStateKind>('HA', {
  standby: ['taking-over', 'initializing'],
  'taking-over': ['active', 'stepping-down'],
  active: ['stepping-down'],
  initializing: ['stepping-down'],
  'stepping-down': ['standby'],
});

export function leadershipOf(state: ElectionState): Leadership | undefined {
  return state.kind === 'standby' ? undefined : state.leadership;
}
