/** A warm standby is a DR secondary whose source is a Vault or OpenBao cluster. Times are RFC 3339; null is unknown. */

/** Every state but `starting` and `following` means that updates have stopped. The last snapshot stays promotable. */
export type SourceState =
  /** No attempt has ended since this node became active. */
  | 'starting'
  | 'following'
  /** At the first snapshot of a source with a Shamir seal, and after its rekey. */
  | 'needs-keys'
  /** The snapshot has data that can be neither converted nor kept closed, and that is not excluded. */
  | 'blocked'
  /** The source refuses the credential. */
  | 'denied'
  | 'unreachable'
  | 'other-cluster'
  | 'failed';

export type ShareCounts = { readonly shares: number; readonly threshold: number };

/** `source` in the DR status. It needs no token, so it names no path. */
export type SourceStatus = {
  readonly state: SourceState;
  readonly summary: string;
  /** What to do about the state; '' when nothing is needed. */
  readonly remedy: string;
  readonly activity: 'waiting' | 'downloading' | 'converting' | 'applying';
  readonly addresses: readonly string[];
  readonly cluster_name: string;
  readonly cluster_id: string;
  readonly version: string | null;
  /** A node of the source was unsealed at the last heartbeat. */
  readonly serves: boolean;
  readonly interval_seconds: number;
  /** The snapshot that a promotion would serve. The RPO counts from `requested`. */
  readonly snapshot: {
    readonly requested: string;
    readonly raft_index: number;
    readonly bytes: number;
    readonly duration_ms: number;
  } | null;
  /** The key shares of the source that `source/key` waits for. */
  readonly keys_needed: (ShareCounts & { readonly progress: number }) | null;
  /** Null for AppRole, and for a token that does not expire or may not look itself up. */
  readonly credential_expires: string | null;
  /** The number of items that block the conversion. `sys/replication/dr/source` names them. */
  readonly blockers: number;
  /** The number of mounts and items of the applied snapshot that are kept closed: stored, but not served. */
  readonly closed: number;
};

export type SourceFinding = { readonly path: string; readonly text: string };

/** The `data` of sys/replication/dr/source. It never has the credential. */
export type SourceDetails = {
  readonly addresses: readonly string[];
  readonly auth: 'token' | 'approle' | 'none';
  /** Seconds. */
  readonly interval: number;
  readonly exclude: readonly string[];
  readonly ca_cert: string;
  readonly tls_server_name: string;
  /** The blockers of the last conversion on the active node. */
  readonly blockers: readonly SourceFinding[];
  readonly closed: readonly SourceFinding[];
  readonly notes: readonly SourceFinding[];
  /** Why updates have stopped, with the details that the status leaves out. */
  readonly last_error?: string;
  readonly status: SourceStatus;
};

/** The `data` of sys/replication/dr/source/key. */
export type SourceKeyProgress = ShareCounts & { readonly progress: number; readonly complete: boolean };

/** `source` in the report and the `last_promotion` of a promoted warm standby. */
export type SourcePromotion = {
  readonly snapshot_requested: string;
  readonly raft_index: number;
  /** Whether the source was written to after that snapshot. Only a switchover can tell. */
  readonly written_after: 'yes' | 'no' | 'unknown';
  readonly summary: string;
};
