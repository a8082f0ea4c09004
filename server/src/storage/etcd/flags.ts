/** What the engine and its maintenance expect of the members that Holdfast runs itself. */

const MIB = 1024 * 1024;

/** The largest database that etcd recommends, bytes. */
export const OWN_QUOTA_BYTES: number = 8192 * MIB;
/** The largest request that etcd recommends, bytes. */
export const OWN_REQUEST_BYTES: number = 10 * MIB;
export const OWN_OPERATIONS_MAX = 16_384;
/** Raft entries between two snapshots, and the WAL files that a member keeps. */
export const SNAPSHOT_ENTRIES = 5000;
export const WAL_FILES = 2;

/** Flags that etcd 3.4, 3.5 and 3.6 all accept. */
export function memberFlags(quotaBytes: number = OWN_QUOTA_BYTES): readonly string[] {
  return [
    `--quota-backend-bytes=${quotaBytes}`,
    `--max-request-bytes=${OWN_REQUEST_BYTES}`,
    `--max-txn-ops=${OWN_OPERATIONS_MAX}`,
    // A follower calls an election after one to two timeouts, which has to fit into the leader lease with a renewal.
    // Heartbeats pass through the event loops of both nodes, so a shorter timeout causes elections on a busy machine.
    '--heartbeat-interval=100',
    '--election-timeout=600',
    '--pre-vote=true',
    // etcd keeps this many entries in memory; 100,000 by default before 3.6.
    `--snapshot-count=${SNAPSHOT_ENTRIES}`,
    // A write is durable in etcd's log. Each commit of its database costs two more fsyncs, by default ten times a second.
    '--backend-batch-interval=500ms',
  ];
}
