/** The procedures, in the order in which they run. Each starts with a protected pair, and leaves one. */
import type { Cleanup } from '../../tools/cluster/builder.ts';
import type { OnCall } from './on-call.ts';
import {
  backupsAreFailing,
  everyClusterIsLost,
  goBackInTime,
  itemWasDeleted,
  sitesAreDestroyed,
} from './procedures/backups.ts';
import { diagnostics } from './procedures/diagnostics.ts';
import {
  automaticFailover,
  oldPrimaryIsBack,
  plannedSwitchover,
  primaryIsDown,
  whichIsPrimary,
} from './procedures/failover.ts';
import { guide } from './procedures/guide.ts';
import { keyHasLeaked, keyServiceIsLost, nobodyCanLogIn, siteIsUntrusted } from './procedures/keys.ts';
import { nodeIsDown, secondaryIsBehind, serverIsSealed } from './procedures/nodes.ts';
import { performancePrimaryIsLost } from './procedures/performance.ts';
import { quorumIsLost } from './procedures/quorum.ts';

export type Procedure = {
  /** For a row of the runbook's table or one of its rare procedures, the text of the link. */
  readonly name: string;
  readonly run: (call: OnCall, t: Cleanup) => Promise<void>;
  /** The others run only in `npm run proof`. */
  readonly inGate?: true;
};

export const PROCEDURES: readonly Procedure[] = [
  { name: 'A secret, mount or namespace was deleted', run: itemWasDeleted, inGate: true },
  { name: 'The old primary is back', run: oldPrimaryIsBack, inGate: true },
  { name: 'Which cluster is the primary?', run: whichIsPrimary, inGate: true },
  { name: 'Diagnostic commands', run: diagnostics },
  { name: 'A node is down', run: nodeIsDown },
  { name: 'A server is sealed', run: serverIsSealed },
  { name: 'The DR secondary is behind or not ready', run: secondaryIsBehind },
  { name: 'Backups are failing', run: backupsAreFailing },
  { name: 'The primary is down', run: primaryIsDown },
  { name: 'Planned switchover', run: plannedSwitchover },
  { name: 'A cluster took over automatically', run: automaticFailover },
  { name: 'The key service is lost', run: keyServiceIsLost },
  { name: 'A Raft cluster has lost its quorum', run: quorumIsLost },
  { name: 'Nobody can log in', run: nobodyCanLogIn },
  { name: 'A key has leaked', run: keyHasLeaked },
  { name: 'A site is no longer trusted', run: siteIsUntrusted },
  { name: 'The whole cluster must go back in time', run: goBackInTime },
  { name: 'Hosts, a site or both sites are destroyed', run: sitesAreDestroyed },
  { name: 'Every cluster is lost', run: everyClusterIsLost },
  { name: 'The five-step guide', run: guide, inGate: true },
  // This one is last, because the pair then depends on a cluster that ends with the procedure.
  { name: 'The performance primary is lost', run: performancePrimaryIsLost },
];
