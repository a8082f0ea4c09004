/** Sets of node states in which system endpoints answer, and the kinds of operation that several of them share. */
import type { NodeState } from '../endpoint.ts';

/** Every state of a node that responds for its cluster, which is all but `standby`. */
export const ALWAYS: readonly NodeState[] = ['uninitialized', 'sealed', 'active', 'dr-secondary', 'fenced'];

/** The states in which the barrier is unsealed. */
export const UNSEALED: readonly NodeState[] = ['active', 'dr-secondary', 'fenced'];

/** Every node serves the request itself. Standby nodes send all other requests to the active node. */
export const ON_EACH_NODE: readonly NodeState[] = [...ALWAYS, 'standby'];

export const CONTROL = { access: 'token', outsideTransaction: true } as const;
export const SUDO_CONTROL = { access: 'sudo', outsideTransaction: true } as const;
export const DR_OPERATION = { access: 'dr-operation', outsideTransaction: true, states: UNSEALED } as const;
