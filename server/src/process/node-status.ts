/** A short description of this node's state, for operators who look at the service's status. */
import type { NodeState } from '@holdfast/api';
import type { DrMode } from '@holdfast/core/replication/control';

const SEALED: Readonly<Partial<Record<NodeState, string>>> = {
  uninitialized: 'Not initialized',
  sealed: 'Sealed: waiting for unseal keys',
  standby: 'Unsealed, standby node',
  fenced: 'Fenced: another cluster is the primary now',
};

const UNSEALED: Readonly<Record<DrMode, string>> = {
  disabled: 'Unsealed, serving clients',
  primary: 'Unsealed, serving clients as DR primary',
  secondary: 'Unsealed, DR secondary',
  bootstrapping: 'Unsealed, initial sync from the DR primary',
};

/** Returns the status line: the node state if that is special, such as sealed or standby, and otherwise the DR mode. */
export function nodeStatus(state: NodeState, mode: DrMode): string {
  return SEALED[state] ?? UNSEALED[mode];
}
