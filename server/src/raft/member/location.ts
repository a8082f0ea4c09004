/**
 * Tracks the address at which a storage directory last ran. If the registry (the cluster's list of nodes) has another address for
 * the node, then either this node has moved, or a copy of it has taken its place. `pin` identifies the node. These functions are
 * pure.
 */
import type { MemberState } from './directory.ts';
import { nodeWithPin } from './registry.ts';

/** A node that keeps moving without a quorum remembers its latest addresses, and the one in the registry. */
const FORMER_ADDRESSES_MAX = 8;
/** After this long at its new address, a directory counts as the real node, and no longer as a possible test of a disk image. */
const PROBATION_MS = 24 * 60 * 60 * 1000;

export type Move = {
  /** Its former addresses. The registry may have any of them. */
  readonly from: readonly string[];
  /** Where its Raft log ended when it arrived. Absent without a readable log. */
  readonly index?: number | undefined;
  /** When it arrived, ms since 1970. */
  readonly time?: number;
};

/** Where a storage directory last ran. It is stored as `place` in `member.json`. */
export type NodeLocation = {
  readonly address: string;
  /** The generation of the registry in which the node last recorded its address. A recovery may spell the address differently. */
  readonly generation: number;
  readonly move?: Move | undefined;
};

export type LocationStatus =
  | 'settled'
  /** The registry does not have its present address yet. */
  | 'moving'
  /** A copy of this directory has been the node since, and may have voted and acknowledged entries. */
  | 'displaced';

/** Where the directory last ran, or else the registry's address. Undefined if the node is not in the registry. */
export function locationOf({ place, registry }: MemberState, pin: string): NodeLocation | undefined {
  const node = nodeWithPin(registry, pin);
  return node && (place ?? { address: node.address, generation: registry.generation });
}

export function locationStatusOf(state: MemberState, pin: string): LocationStatus {
  const place = locationOf(state, pin);
  const recorded = nodeWithPin(state.registry, pin)?.address;
  if (place === undefined || recorded === undefined || recorded === place.address) return 'settled';
  const isOwn = place.move?.from.includes(recorded) || place.generation !== state.registry.generation;
  return isOwn ? 'moving' : 'displaced';
}

/**
 * The state after a move to `address`. Its observations of other nodes are dropped: they may have been restored with it, from
 * images of other times.
 */
export function movedTo(
  state: MemberState,
  pin: string,
  address: string,
  arrival: Omit<Move, 'from'>,
): MemberState {
  const place = locationOf(state, pin);
  if (place === undefined) return state;
  const recorded = nodeWithPin(state.registry, pin)?.address ?? place.address;
  const pending =
    locationStatusOf(state, pin) === 'moving'
      ? [recorded, ...(place.move?.from ?? []).slice(-FORMER_ADDRESSES_MAX)]
      : [];
  const from = [...new Set([...pending, place.address])].filter((former) => former !== address);
  return { ...state, place: { ...place, address, move: { from, ...arrival } }, seen: undefined };
}

/**
 * Drops an old move, at the start of a recovery. While a survivor claims a move, a returning majority treats it as a copy and
 * keeps serving.
 */
export function withoutOldMove(state: MemberState, pin: string, now: number): MemberState {
  const { place } = state;
  if (place === undefined || locationStatusOf(state, pin) !== 'settled') return state;
  return now - (place.move?.time ?? now) < PROBATION_MS
    ? state
    : { ...state, place: { ...place, move: undefined } };
}
