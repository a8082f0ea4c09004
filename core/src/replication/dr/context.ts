/** The read-only view of the DR state, and the only interface through which `dr/` calls the layer above it (`DrObserver`). */
import type { Log, Signal } from '../../base/env.ts';
import type { ReplicationDeps } from './deps.ts';
import type { LocalCluster } from './local-cluster.ts';
import type { RpcHandler } from './peer-rpc.ts';
import type { SessionView } from './primary/session-view.ts';
import type { Hello } from './protocol/handshake.ts';
import type { Role } from './role.ts';
import type { Peer, RoleRow } from './rows.ts';
import type { SecondaryView } from './secondary/view.ts';
import type { Claim, Outage } from './witness/view.ts';

/** Read-only access to the role. Each call returns a snapshot. */
export interface DrState {
  role(): Role;
  /** The stored form of the role, with its certificates and settings. */
  row(): RoleRow;
  /** What this cluster knows of its primary. Blank unless it is a secondary or is bootstrapping. */
  view(): Readonly<SecondaryView>;
  /** Every secondary that has connected since this primary started. Empty in the other roles. */
  sessions(): readonly SessionView[];
  /** Aborted when the node is sealed. */
  signal(): Signal;
  /**
   * Resolves when a primary has finished checking that no other cluster was promoted. Undefined when there is nothing to wait
   * for.
   */
  settled(): Promise<void> | undefined;
}

export interface DrObserver {
  /** The node is unsealed and its role is loaded, but not yet running. `signal` is aborted when it is sealed. */
  started(signal: Signal): Promise<void>;
  /** A role is about to start, after a change or a restart. */
  roleStarting(): void;
  /** A secondary has proved that it has this cluster's keys. The handshake continues when this resolves. */
  secondaryGreeted(hello: Hello): Promise<void>;
  secondaryConnected(): void;
  secondaryRevoked(clusterId: string): void;
  /** The other clusters of the set as they last identified themselves, also before a restart. */
  peers(): readonly Peer[];
  /** Records an event in the replication history. Never throws. */
  event(kind: string, level: 'info' | 'warn' | 'error', text: string): void;
  /** On the secondary that is designated for automatic failover: why it is not ready to promote itself. */
  failoverObstacle(): string | undefined;
  /**
   * Whether a claim (this secondary's bid at the witness to become primary) must wait for a running self-test. This is not
   * reported as an obstacle, which would restart the failover delay.
   */
  isTestingForFailover(): boolean;
  /** Promotes this cluster under `claim`. A rejection abandons the claim. */
  failOver(claim: Claim): Promise<void>;
  /**
   * In observe mode, where no automatic failover happens: reports that one would have. Called once per outage, and again if its
   * obstacle clears.
   */
  wouldFailOver(outage: Outage): void;
  /** Identifies the signed reports of this cluster, for a heartbeat. */
  reportsDigest(): string;
  readonly handleRpc: RpcHandler;
  /** The role has stopped because the node is being sealed. Storage is still open. */
  stopped(): Promise<void>;
}

export type DrContext = {
  readonly deps: ReplicationDeps;
  readonly log: Log;
  readonly state: DrState;
  readonly self: LocalCluster;
  readonly observer: DrObserver;
};
