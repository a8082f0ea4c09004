/**
 * The dependencies of the follower, the task that connects a DR secondary to its primary, and the state that its successive
 * connections share.
 */

import type { Env, Log } from '../../../base/env.ts';
import type { BarrierControl } from '../../../storage/barrier/barrier.ts';
import type { QuorumSubmissions } from '../../../storage/seal/key-proofs.ts';
import type { Identity } from '../../link/identity.ts';
import type { ReplicationNetwork } from '../../link/network.ts';
import type { OwnSeal } from '../../skeleton/own-seal.ts';
import type { LostRotationDeps } from '../../skeleton/root-key/lost-rotation.ts';
import type { StrandedSet } from '../../skeleton/stranded/set.ts';
import type { SyncClient } from '../../sync/client.ts';
import type { Disks } from '../../sync/disk-space.ts';
import type { ReportedSuccessor } from '../protocol/handshake.ts';
import type { SiteBinaries } from '../protocol/heartbeat.ts';
import type { SealReport } from '../protocol/seal-report.ts';
import type { Link } from '../rows.ts';
import type { LeaseGrantor } from '../safety/lease-grantor.ts';
import type { SecondarySide } from '../witness/secondary-side.ts';
import type { Divergences } from './divergences.ts';
import type { KeyringReloader } from './keyring-reloader.ts';
import type { Redial } from './redial.ts';
import type { StoredLink } from './stored-link.ts';
import type { SecondaryTracker } from './tracker.ts';

export type FollowerDeps = {
  readonly env: Env;
  readonly barrier: BarrierControl;
  readonly disks: Disks;
  readonly network: ReplicationNetwork;
  readonly identity: Identity;
  /** The addresses and credentials for connecting to the primary. */
  readonly link: Link;
  /** Records the state of the connection and the lag, for the status. */
  readonly tracker: SecondaryTracker;
  readonly syncBytesPerSecond: number;
  readonly grantor: Pick<LeaseGrantor, 'grant' | 'release'>;
  readonly witness: Pick<SecondarySide, 'onPong' | 'report' | 'disarm'>;
  readonly keyProofs?: QuorumSubmissions | undefined;
  readonly seal: OwnSeal | undefined;
  readonly recordEvent: LostRotationDeps['recordEvent'];
  readonly sealReport: () => SealReport | undefined;
  /** Features that a standby node of this cluster does not support. */
  readonly nodesLack: () => readonly string[];
  readonly siteBinaries: () => SiteBinaries | undefined;
  /** WAL entries in the stranded sets that this cluster keeps. */
  readonly strandedRecords: () => number;
  /** Whether the data came by a file copy that is not yet verified. */
  readonly isUnverified: () => boolean;
  readonly saveLink: (link: Link) => Promise<void>;
  /** Stores the last known state of the primary, from `tracker`. */
  readonly saveContact: () => Promise<void>;
  /** The primary has admitted this secondary. */
  readonly linked: () => void;
  /** Called when the primary is fenced and names its successor. */
  readonly succeeded: (by: ReportedSuccessor) => void;
  /** Throws when a sync from this primary would undo a rekey (R35). */
  readonly checkShares: (link: Link, primary: SyncClient) => Promise<void>;
  /** Called when a stranded set was created, or the set `before` was changed. */
  readonly kept: (set: StrandedSet, before: StrandedSet | undefined) => void;
};

export type FollowerContext = Omit<FollowerDeps, 'link' | 'saveLink'> & {
  readonly log: Log;
  readonly link: StoredLink;
  readonly keyring: KeyringReloader;
  readonly redial: Redial;
  readonly divergences: Divergences;
};
