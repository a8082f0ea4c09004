/**
 * Computes how much of the Raft commit log the members' stores still need, and so where it can be trimmed. A `LogMark` is a
 * position in the log, as a sequence number and a byte offset.
 */

import { RAFT_LOG_BYTES_MAX } from '../../model/ha/raft.ts';
import type { LogMark } from '../../storage/ledger/member/store-status.ts';
import type { Peer } from './peers.ts';

export type LogLimits = {
  /** How much the log retains for a node that is behind. A writer that is further ahead of the majority waits. */
  readonly bytesMax: number;
  /** The limit while a node takes a copy, which it must then continue from the log. */
  readonly copyBytesMax: number;
};

const MIB = 1024 * 1024;

/** The minimum size at which a commit is counted. etcd keeps some 300 bytes of memory for each commit, however small. */
const COMMIT_BYTES_MIN = 4096;

/**
 * The smallest trim, as a fraction of the log's limit. A trim is a synced write on every member, which would double the cost of
 * an occasional commit.
 */
const TRIM_PART_MIN = 1 / 256;

export const LOG_LIMITS: LogLimits = { bytesMax: 256 * MIB, copyBytesMax: RAFT_LOG_BYTES_MAX };

export type LogState = {
  /** All nodes, including this one. */
  readonly nodes: readonly Peer[];
  /** Where the log was last trimmed, and its end. */
  readonly tail: LogMark;
  readonly end: LogMark;
};

export function hasMajority(nodes: readonly Peer[], counts: (node: Peer) => boolean): boolean {
  const voters = nodes.filter(({ isVoter }) => isVoter);
  return 2 * voters.filter(counts).length > voters.length;
}

/** The oldest commit to keep. It is never beyond what a majority of the voters has synced. */
export function trimPoint(state: LogState, limits: LogLimits): LogMark {
  const bytesMax = bytesMaxOf(state, limits);
  return state.nodes
    .map((node) => syncedBy(node, state))
    .filter((mark) => bytesBetween(mark, state.end) <= bytesMax)
    .reduce((least, mark) => (mark.sequence < least.sequence ? mark : least), syncedByMajority(state));
}

/** Whether a trim from `tail` to `point` would free enough of the log. */
export function isWorthTrimming(tail: LogMark, point: LogMark, limits: LogLimits): boolean {
  return bytesBetween(tail, point) >= TRIM_PART_MIN * limits.bytesMax;
}

/** Whether the writer is so far ahead of the majority's stores that it must wait. */
export function isLogFull(state: LogState, limits: LogLimits): boolean {
  return bytesBetween(syncedByMajority(state), state.end) > bytesMaxOf(state, limits);
}

/** The bytes between two marks, as the limits count them. */
export function bytesBetween(from: LogMark, to: LogMark): number {
  return Math.max(to.bytes - from.bytes, (to.sequence - from.sequence) * COMMIT_BYTES_MIN);
}

function bytesMaxOf({ nodes }: LogState, limits: LogLimits): number {
  return nodes.some(({ isLive, status }) => isLive && status?.copy !== undefined)
    ? limits.copyBytesMax
    : limits.bytesMax;
}

function syncedByMajority(state: LogState): LogMark {
  const marks = state.nodes.filter(({ isVoter }) => isVoter).map((node) => syncedBy(node, state));
  return marks.sort((a, b) => b.sequence - a.sequence)[Math.floor(marks.length / 2)] ?? state.tail;
}

/**
 * Returns how far a node has synced the log. A store that is unknown, or that a copy is going to replace, may need all that is
 * left.
 */
function syncedBy({ status }: Peer, { nodes, tail, end }: LogState): LogMark {
  if (status === undefined || status.state === 'incomplete') return tail;
  if (status.state === 'damaged' && nodes.some(isSource)) return tail;
  const { synced } = status;
  return synced.sequence > tail.sequence && synced.sequence <= end.sequence ? synced : tail;
}

/** Whether a node can give a copy now. */
export function isSource({ isLive, status }: Peer): boolean {
  return isLive && status?.state === 'complete';
}

/**
 * Whether a node can give a copy without any damage. A store with damaged cluster-local entries (below `own/`) reports itself as
 * complete while no member has a better one.
 */
export function isIntactSource(node: Peer): boolean {
  return isSource(node) && node.status?.unindexed !== 'own-damaged';
}
