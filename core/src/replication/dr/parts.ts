/** The components of DR replication that outlive a role, and that the running role uses. */

import type { PauseDetector } from '../skeleton/process-pause.ts';
import type { DrContext } from './context.ts';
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
  readonly store: RoleStore;
  readonly guard: WriteGuard;
  readonly keys: KeyGuard;
  readonly grantor: LeaseGrantor;
  readonly witness: AutoFailover;
  readonly forwarding: Forwarding;
  readonly pause: PauseDetector;
  readonly stranded: StrandedTally;
  readonly copy: UnverifiedCopy;
  readonly source: SourceLink;
};
