/**
 * Decides whether another process is a node of this cluster, or a copy of one. A copy of a node's disk has the node's key, so the
 * key alone does not tell. In each status exchange both processes therefore describe themselves in a claim. The registry is the
 * cluster's list of nodes, and its generation rises with each recovery by `peers.json`.
 */
import type { Move } from './location.ts';

/** A process's description of itself in a status exchange. */
export type Claim = {
  /** Its `cluster_addr`. */
  readonly address: string;
  /** The generation of its registry, or the one that its `peers.json` leads to. */
  readonly generation: number;
  readonly isolated?: boolean;
  /** Its latest change of address. */
  readonly move?: Move | undefined;
  /** It is moving or recovering, so it expects the other nodes at new addresses too. */
  readonly inTransit?: boolean;
};

/** This node's last observation of another node. */
export type NodeObservation = {
  readonly address: string;
  /** The Raft index that it had applied. */
  readonly index: number;
  /** It was then recovered into a cluster of its own, while this cluster had a leader. */
  readonly forked?: boolean;
};

/** Why a node refuses another process as a member of its cluster. */
export type Objection = 'isolated' | 'recovered' | 'outdated' | 'duplicate';

export const OBJECTIONS: { readonly [objection in Objection]: string } = {
  isolated: 'only one of the two nodes is an isolated copy',
  recovered: 'only one of the two nodes took part in rebuilding the quorum with peers.json',
  outdated:
    'its storage directory is an outdated copy: the node ran at its former address after the copy was taken',
  duplicate: 'the same node is running in another process',
};

/**
 * Decides whether to refuse the other process. `isExpected` means that it is at the address that the registry, or `peers.json`,
 * has for its node.
 */
export function objectionTo(
  other: Claim,
  own: Claim,
  isExpected: boolean,
  last: NodeObservation | undefined,
): Objection | undefined {
  if ((other.isolated === true) !== (own.isolated === true)) return 'isolated';
  if (isExpected) return undefined;
  const earlier = other.generation < own.generation ? other : own;
  if (other.generation !== own.generation && earlier.inTransit !== true) return 'recovered';
  const { move } = other;
  if (last === undefined || move?.index === undefined) return undefined;
  // A move that ended long ago says nothing about an observation at a third address, which may have been that of a copy.
  const isComparable = other.inTransit ? last.address !== other.address : move.from.includes(last.address);
  return isComparable && move.index < last.index ? 'outdated' : undefined;
}

/**
 * Whether `other`, which reports that this node was removed, belongs to a cluster that has split off. A current copy of a stopped
 * node is accepted as that node at a new address. If the copy is then recovered alone, it must not remove the nodes that never
 * lost their quorum.
 */
export function isFork(
  other: Claim,
  own: Claim,
  hasLeader: boolean,
  last: NodeObservation | undefined,
): boolean {
  return (
    other.generation > own.generation && other.move !== undefined && (hasLeader || last?.forked === true)
  );
}
