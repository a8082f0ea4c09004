/** What the primary's side of the replication protocol uses: the components of DR replication, and those of the running role. */

import type { Identity } from '../../link/identity.ts';
import type { StartupCheck } from '../../skeleton/startup-check.ts';
import type { ClusterFencer } from '../fencing/fencer.ts';
import type { FormerPeers } from '../fencing/former-peers.ts';
import type { DrParts } from '../parts.ts';
import type { PrimaryRow } from '../rows.ts';
import type { PrimarySide } from '../witness/primary-side.ts';

export type PrimaryParts = Omit<DrParts, 'witness'> & {
  readonly row: () => PrimaryRow;
  readonly identity: Identity;
  readonly fencer: ClusterFencer;
  readonly formerPeers: FormerPeers;
  readonly check: StartupCheck;
  readonly witness: PrimarySide;
};
