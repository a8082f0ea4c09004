/**
 * A snapshot of one secondary's connection to this primary. The status shows it, and the write lease and synchronous mode count
 * secondaries from it. A ping is the secondary's heartbeat.
 */
import type { Head } from '../../../storage/ledger/ledger.ts';
import type { LinkLoad } from '../../link/frames/bulk-lane.ts';
import type { Abilities } from '../../link/program.ts';
import type { SiteBinaries } from '../protocol/heartbeat.ts';
import type { SealReport } from '../protocol/seal-report.ts';
import type { FailoverReport } from '../witness/messages.ts';

/**
 *   compare   it is syncing, or has not requested WAL entries yet
 *   backfill  it receives WAL entries that were written before it connected
 *   stream    it has caught up, and receives WAL entries as they are written
 */
export type Phase = 'compare' | 'backfill' | 'stream';

/** A point in time, on both the wall clock and the monotonic clock of the primary. */
export type Moment = { readonly time: number; readonly monotonic: number };

/** When a write lease was requested, and its length. */
export type LeaseRequest = Moment & { readonly ttlMs: number };

/** What the secondary reported in its last ping, or in its hello before the first. */
export type Heartbeat = {
  /** Unix time in ms; undefined before the first ping. */
  readonly lastHeartbeat: number | undefined;
  readonly apiAddress: string;
  readonly clusterAddresses: readonly string[];
  readonly clockSkewMs: number;
  readonly roundTripMs: number;
  /** The replication lag in time: how long ago the state that the secondary holds was current. */
  readonly canaryAgeMs: number;
  readonly strandedRecords: number;
  readonly seal?: SealReport | undefined;
  /** Features that one of its standby nodes does not support. */
  readonly nodesLack?: readonly string[] | undefined;
  readonly plugins?: SiteBinaries | undefined;
  /** Its data came by a file copy, and is not yet verified. */
  readonly unverified?: boolean | undefined;
  readonly failover?: FailoverReport | undefined;
  /** The position of its newest WAL entry; undefined before the first ping and while it syncs. */
  readonly held: Head | undefined;
  /** Unix time in ms of the last ping whose Merkle root matched the primary's. */
  readonly provedEqual?: number | undefined;
};

export type SessionView = Heartbeat & {
  readonly id: string;
  readonly clusterId: string;
  readonly clusterName?: string | undefined;
  readonly instanceId: string;
  readonly software: string;
  readonly apiLevel?: string | undefined;
  readonly abilities: Abilities;
  readonly phase: Phase;
  readonly connected: boolean;
  readonly lastHeardMonotonic: number;
  /** The secondary holds everything up to this index durably; undefined in the phase `compare`. */
  readonly durable: number | undefined;
  /** The secondary has applied everything up to this index, which trails `durable` during a backlog. */
  readonly applied: number | undefined;
  /** In the phase `compare`, the log is retained for it from this index on. */
  readonly pinned: number | undefined;
  readonly bytesSent: number;
  /** The link load as of the last ping. */
  readonly load?: LinkLoad | undefined;
  /** When the primary requested the write lease that this secondary granted last. */
  readonly leaseAsked?: LeaseRequest | undefined;
};
