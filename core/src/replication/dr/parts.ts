/** The components of DR replication that outlive a role, and that the running role uses. */

import type { PauseDetector } from '../skeleton/process-pause.ts';
import type { DrContext } from './context.ts';
import type { CopyState } from './copy-state.ts';
import type { Forwarding } from './forwarding.ts';
import type { KeyGuard } from './keys/key-guard.ts';
import type { RoleStore } from './role-store.ts';
import type { LeaseGrantor } from './safety/lease-grantor.ts';
import type { WriteGuard } from './safety/write-guard.ts';
import type { UnverifiedCopy } from './secondary/unverified-copy.ts';
import type { SourceLink } from './source/link.ts';
import type { StrandedTally } from './stranded/tally.ts';
import type { AutoFailover } from './witness/auto-failover.ts';

export type DrParts = DrContext & {
  /** The stored role. */
  readonly store: RoleStore;
  /** Enforces the write lease and synchronous mode on a primary. */
  readonly guard: WriteGuard;
  /** Tracks new key material until the secondaries have it. */
  readonly keys: KeyGuard;
  /** Grants the write lease, on a secondary. */
  readonly grantor: LeaseGrantor;
  readonly witness: AutoFailover;
  /** Holds and forwards client requests during a switchover. */
  readonly forwarding: Forwarding;
  /** Detects that this process was paused. */
  readonly pause: PauseDetector;
  /** Counts the stranded writes. */
  readonly stranded: StrandedTally;
  /** Tracks data that an initial sync copied as files, until it is verified. */
  readonly copy: UnverifiedCopy;
  /** Whether this cluster is a copy of another one, and what the two share. */
  readonly copyState: CopyState;
  /** A warm standby's connection to its Vault or OpenBao cluster. */
  readonly source: SourceLink;
};
