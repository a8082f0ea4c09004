/** A kind of replication, as named in API paths and metrics. */
export type ReplicationKind = 'dr' | 'performance';
