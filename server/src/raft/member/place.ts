/** Where a storage directory was last used, and what follows when the registry has its node at another address. Pure. */
import type { MemberState } from './directory.ts';
import { nodeWithPin } from './registry.ts';

/** A node that keeps moving without a quorum remembers its latest addresses, and the one in the registry. */
const FORMER_ADDRESSES_MAX = 8;
/** A directory that has been the node at its address for this long is no test of a disk image. */
const PROBATION_MS = 24 * 60 * 60 * 1000;

export type Move = {
  /** Its former addresses. The registry may have any of them. */
  readonly from: readonly string[];
  /** Where its Raft log ended when it arrived. Absent without a readable log. */
  readonly index?: number | undefined;
  /** When it arrived, ms since 1970. */
  readonly time?: number;
};

export type Place = {
  readonly address: string;
  /** That of the registry in which the node last recorded its address. A recovery may spell it differently. */
  readonly generation: number;
  readonly move?: Move | undefined;
};

export type Standing =
  | 'settled'
  /** The registry does not have its present address yet. */
  | 'moving'
  /** A copy of this directory has been the node since, and may have voted and acknowledged entries. */
  | 'displaced';

export function placeOf({ place, registry }: MemberState, pin: string): Place | undefined {
  const node = nodeWithPin(registry, pin);
  return node && (place ?? { address: node.address, generation: registry.generation });
}

export function standingOf(state: MemberState, pin: string): Standing {
  const place = placeOf(state, pin);
  const recorded = nodeWithPin(state.registry, pin)?.address;
  if (place === undefined || recorded === undefined || recorded === place.address) return 'settled';
  const isOwn = place.move?.from.includes(recorded) || place.generation !== state.registry.generation;
  return isOwn ? 'moving' : 'displaced';
}

/** Its sightings are dropped: the other nodes may have been restored with it, from images of other times. */
export function movedTo(
  state: MemberState,
  pin: string,
  address: string,
  arrival: Omit<Move, 'from'>,
): MemberState {
  const place = placeOf(state, pin);
  if (place === undefined) return state;
  const recorded = nodeWithPin(state.registry, pin)?.address ?? place.address;
  const pending =
    standingOf(state, pin) === 'moving'
      ? [recorded, ...(place.move?.from ?? []).slice(-FORMER_ADDRESSES_MAX)]
      : [];
  const from = [...new Set([...pending, place.address])].filter((former) => former !== address);
  return { ...state, place: { ...place, address, move: { from, ...arrival } }, seen: undefined };
}

/** For the start of a recovery. While a survivor claims a move, a returning majority takes it for a copy and goes on serving. */
export function withoutOldMove(state: MemberState, pin: string, now: number): MemberState {
  const { place } = state;
  if (place === undefined || standingOf(state, pin) !== 'settled') return state;
  return now - (place.move?.time ?? now) < PROBATION_MS
    ? state
    : { ...state, place: { ...place, move: undefined } };
}
