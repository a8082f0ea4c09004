/** The flags and limits of the etcd members that Holdfast runs itself. The engine and its maintenance rely on them. */

const MIB = 1024 * 1024;

/** The largest database that etcd recommends, bytes. */
export const OWN_QUOTA_BYTES: number = 8192 * MIB;
/** The largest request that etcd recommends, bytes. */
export const OWN_REQUEST_BYTES: number = 10 * MIB;
export const OWN_OPERATIONS_MAX = 16_384;
/** Raft entries between two snapshots, and the WAL files that a member keeps. */
export const SNAPSHOT_ENTRIES = 2000;
export const WAL_FILES = 2;

/** Flags that etcd 3.4, 3.5 and 3.6 all accept. */
export function memberFlags(quotaBytes: number = OWN_QUOTA_BYTES): readonly string[] {
  return [
    `--quota-backend-bytes=${quotaBytes}`,
    `--max-request-bytes=${OWN_REQUEST_BYTES}`,
    `--max-txn-ops=${OWN_OPERATIONS_MAX}`,
    // A follower calls an election after one to two timeouts, and the election has to finish by the time a dead node's leader
    // lease expires. A member sends nothing during an fsync, so the timeout is also the longest fsync that does not interrupt
    // writes.
    '--heartbeat-interval=280',
    '--election-timeout=1400',
    '--pre-vote=true',
    // Before 3.6, etcd keeps this many entries in memory besides the 5,000 for slow followers. A snapshot also commits the database.
    `--snapshot-count=${SNAPSHOT_ENTRIES}`,
    // A write is durable in etcd's log. Each commit of its database costs two more fsyncs, by default ten times a second.
    '--backend-batch-interval=500ms',
  ];
}
