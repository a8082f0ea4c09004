/** Sets of node states in which system endpoints answer, and the kinds of operation that several of them share. */
import type { NodeState } from '../endpoint.ts';

/** Whatever the node that answers for its cluster is. */
export const ALWAYS: readonly NodeState[] = ['uninitialized', 'sealed', 'active', 'dr-secondary', 'fenced'];

/** Whenever the barrier is open. */
export const UNSEALED: readonly NodeState[] = ['active', 'dr-secondary', 'fenced'];

/** On every node of a cluster, each for itself: standbys send all else to the active node. */
export const ON_EACH_NODE: readonly NodeState[] = [...ALWAYS, 'standby'];

export const CONTROL = { access: 'token', outsideTransaction: true } as const;
export const SUDO_CONTROL = { access: 'sudo', outsideTransaction: true } as const;
export const DR_OPERATION = { access: 'dr-operation', outsideTransaction: true, states: UNSEALED } as const;
