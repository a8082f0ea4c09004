/** The findings about performance replication. `subject` is the ID of a secondary, or '' on the secondary itself. */
import {
  AUDIT,
  CLOCK,
  EPOCH,
  EQUALITY,
  FILTER,
  LAG,
  LINK,
  MOUNTS,
  PARTIAL,
  VERSION,
  type Words,
} from '@holdfast/api/checks';
import { counted } from '@holdfast/api/counted';
import { RETAINED_REMEDY, RETAINED_TEXT, type RetainedKind } from '@holdfast/api/performance-status';
import { PERFORMANCE_TEXT } from '../../performance/texts.ts';
import { durationText } from '../../skeleton/words.ts';
import { UPGRADE } from './replication.ts';

type Peer = { subject: string };
type Successor = { name: string | null; epoch: number; isSyncing: boolean };

const UPDATE_PRIMARY = 'Run secondary/update-primary with an activation token of the current primary.';

export const PERFORMANCE_FINDINGS = {
  'performance-disabled': LINK.warn(() => ({
    reason: 'Performance replication is not enabled.',
    remedy: 'Enable a primary or a secondary.',
  })),
  'performance-no-primary': LINK.warn(() => ({
    reason: 'This cluster follows no primary.',
    remedy: UPDATE_PRIMARY,
  })),
  'performance-paused': LINK.warn(({ primary }: { primary: string }) => ({
    reason: `Connected to ${primary}, but ${PERFORMANCE_TEXT.pausedByPrimary}.`,
    remedy: PERFORMANCE_TEXT.decideFilter,
  })),
  'performance-link-lost': LINK.warn(({ primary, error }: { primary: string; error: string | null }) => ({
    reason: `Not connected to ${primary}, so shared writes are refused.${error === null ? '' : ` Last error: ${error}.`}`,
    remedy:
      'Run the doctor on this cluster. If the primary is lost, promote its DR secondary or this cluster.',
  })),
  'performance-no-secondary': LINK.warn(() => ({
    reason: 'No secondary is enrolled.',
    remedy: 'Generate an activation token, and enable a secondary.',
  })),
  'performance-secondaries-away': LINK.warn(({ connected, known }: { connected: number; known: number }) => ({
    reason: `${connected} of ${known} secondaries are connected.`,
    remedy: 'Run the doctor on each secondary that is not connected, and revoke those that are lost.',
  })),
  'performance-port-closed': LINK.stop(() => ({
    reason: 'The cluster port is not served.',
    remedy: 'Free the port; the status has the error.',
  })),
  'performance-replaced': EPOCH.stop(({ name, epoch, isSyncing }: Successor) => ({
    reason: `${name ?? 'Another cluster'} was promoted in epoch ${epoch}, and its writes are missing here.`,
    remedy: isSyncing ? 'Wait for the Merkle sync.' : UPDATE_PRIMARY,
  })),
  'performance-former-primary-away': EPOCH.warn(() => ({
    reason:
      'The former primary has not rejoined, so it may still accept writes, and its last ones are unknown.',
    remedy: 'Run update-primary on it, then put-back here.',
  })),
  'performance-behind': LAG.warn(({ subject, seconds }: Peer & { seconds: number | null }) => ({
    subject,
    reason:
      seconds === null
        ? 'The lag is unknown.'
        : `The shared data is at most ${durationText(seconds * 1000)} old.`,
    remedy: 'Check the link, its bandwidth, and the disk of the secondary.',
  })),
  'performance-initial-sync': PARTIAL.stop(() => ({
    reason: 'The initial sync has not finished.',
    remedy: 'Wait for it; the status shows its progress.',
  })),
  'performance-resync': PARTIAL.stop(() => ({
    reason: 'The shared data is being resynchronized.',
    remedy: 'Wait for it, or choose another secondary.',
  })),
  'performance-not-compared': EQUALITY.warn(({ subject }: Peer) => ({
    subject,
    reason: 'The Merkle roots are not known to match.',
    remedy: 'Merkle roots are compared every second while the link is up, and differences are repaired.',
  })),
  'performance-versions-differ': VERSION.warn(
    ({ subject, mine, theirs }: Peer & { mine: string; theirs: string }) => ({
      subject,
      reason: `The other cluster runs ${theirs}, and this one ${mine}.`,
      remedy: UPGRADE,
    }),
  ),
  'performance-clock-skewed': CLOCK.warn(({ subject, skewMs }: Peer & { skewMs: number }) => ({
    subject,
    reason: `The clocks of both clusters differ by ${durationText(skewMs)}.`,
    remedy: 'Synchronize both hosts by NTP: batch tokens and secret IDs expire by each clock.',
  })),
  'performance-audit-fails': AUDIT.warn(auditFailure),
  'performance-every-audit-fails': AUDIT.stop(auditFailure),

  'mounts-filtered': FILTER.stop(({ count }: { count: number }) => ({
    reason: `A paths filter keeps ${counted(count, 'shared mount')} from this cluster.`,
    remedy:
      'Promote an unfiltered secondary. If there is none, promote with "force": the filtered mounts stay unavailable.',
  })),
  'mounts-lacking': FILTER.warn(({ count }: { count: number }) => ({
    reason: `This primary lacks the data of ${counted(count, 'shared mount')}.`,
    remedy: 'Promote an unfiltered cluster, or disable these mounts.',
  })),
  'filter-undecided': FILTER.warn(({ subject, isPaused }: Peer & { isPaused: boolean }) => ({
    subject,
    reason: isPaused ? PERFORMANCE_TEXT.linkPaused(subject) : PERFORMANCE_TEXT.filterUndecided(subject),
    remedy: PERFORMANCE_TEXT.decideFilter,
  })),
  'mount-hidden': MOUNTS.warn(({ path, local_path }: { path: string; local_path: string }) => ({
    subject: path,
    reason: `The local ${local_path} hides this shared one on this cluster.`,
    remedy: 'Move or disable one of the two.',
  })),
  'data-retained': MOUNTS.warn(({ id, kind, path }: { id: string; kind: RetainedKind; path: string }) => ({
    subject: path,
    reason: `This cluster retains ${RETAINED_TEXT[kind]} (${id}).`,
    remedy: RETAINED_REMEDY,
  })),
};

function auditFailure({ path }: { path: string }): Words {
  return {
    subject: path,
    reason: 'The audit device fails on this cluster.',
    remedy: 'A replicated audit device must be writable on every cluster: see the server log.',
  };
}
