/**
 * The dependencies of the primary's side of the replication protocol. A hello is the first frame of a connection, and a welcome
 * is the reply. A lineage proof shows that a peer has the replication set's keys.
 */

import type { Env } from '../../../base/env.ts';
import type { BarrierControl } from '../../../storage/barrier/barrier.ts';
import type { QuorumSubmissions } from '../../../storage/seal/key-proofs.ts';
import type { AlternateIdentity, ReplicationNetwork } from '../../link/network.ts';
import type { LostRotationDeps } from '../../skeleton/root-key/lost-rotation.ts';
import type { CopyState } from '../copy-state.ts';
import type { Threat } from '../fencing/threat.ts';
import type { KeyGuard } from '../keys/key-guard.ts';
import type { RpcHandler } from '../peer-rpc.ts';
import type { Hello } from '../protocol/handshake.ts';
import type { SealReport } from '../protocol/seal-report.ts';
import type { RoleStore } from '../role-store.ts';
import type { Peer, PrimaryRow, Succession } from '../rows.ts';
import type { WriteGuard } from '../safety/write-guard.ts';
import type { PrimarySide } from '../witness/primary-side.ts';

export type PrimaryDeps = {
  readonly env: Env;
  readonly barrier: BarrierControl;
  readonly network: ReplicationNetwork;
  readonly row: () => PrimaryRow;
  readonly store: Pick<RoleStore, 'amendIn'>;
  readonly copyState: Pick<CopyState, 'sharesSecondary'>;
  readonly guard: Pick<WriteGuard, 'mode' | 'recount' | 'wake'>;
  /** Returns what the next heartbeat reply requests of a secondary, such as a grant of the write lease. */
  readonly ask: PrimarySide['pongRequest'];
  readonly keys: Pick<KeyGuard, 'wake'>;
  readonly keyProofs?: QuorumSubmissions | undefined;
  readonly sealReport: () => SealReport | undefined;
  readonly reportsDigest: () => string;
  /** Recovery keys cannot open the data of this replication set. */
  readonly isStrict: () => boolean;
  readonly clusterId: string;
  readonly clusterName: string | undefined;
  /** Identifies this process. A restored copy has its original's certificate, and could mistake its own call for that one's. */
  readonly instanceId: string;
  readonly software: string;
  readonly apiLevel?: string | undefined;
  readonly self: () => { readonly apiAddress: string; readonly clusterAddresses: readonly string[] };
  readonly fenced: () => boolean;
  /** Stops commits and stores the fenced state. Resolves when both are done. */
  readonly fence: (threat: Threat, from: Peer) => Promise<void>;
  /** Resolves when a fence that is in progress is durable. */
  readonly fenceRaised: () => Promise<void>;
  /** For the startup check: secondary `id` has proven its lineage and knows of no other primary. */
  readonly answered: (id: string) => void;
  /** The cluster with this ID has connected as a secondary, so it needs no more announcements. */
  readonly joined: (clusterId: string) => void;
  /** Sees each admitted hello with a valid lineage proof, before the welcome is sent. */
  readonly greeted: (hello: Hello) => Promise<void>;
  /** A session has started. */
  readonly connected: () => void;
  readonly recordEvent: LostRotationDeps['recordEvent'];
  readonly rpc: RpcHandler;
  /** The identity under which a former primary finds this one; undefined when there is none to notify. */
  readonly alternate: AlternateIdentity | undefined;
  /** This cluster is fenced, and a promoted cluster has announced itself again with a valid lineage proof. */
  readonly successorSpoke: (hello: Hello) => void;
  /** The cluster that replaced this one, if it is fenced and knows. */
  readonly successor: () => Succession | undefined;
};
