/** The findings about a node and its host: audit devices, ports, certificates, clock, disk, storage, Raft and plugins. */
import {
  AUDIT,
  CALLS,
  CERTIFICATE,
  CLOCK,
  CLUSTER_PORT,
  DISK,
  PLUGINS,
  RAFT,
  STORAGE,
  type Words,
} from '@holdfast/api/checks';
import { UNVERIFIED } from '@holdfast/api/dr-status';
import { RAFT_PROBLEMS } from '@holdfast/api/raft-state';
import { CAUSES, type Cause } from '../../../model/ha/fitness.ts';
import { durationText, utc, walEntries } from '../../skeleton/words.ts';

/** Which of the other audit devices work. */
type AuditDevice = { path: string; others: 'none' | 'filtered' | 'some' };
type Validity = { listener: string; ms: number };
type RaftHealth = { tolerance: number };
type RaftNode = { id: string; problem?: keyof typeof RAFT_PROBLEMS | undefined };

const AUDIT_EFFECTS = {
  none: 'No other device works, so every request would fail after a promotion.',
  filtered: 'Only devices with a filter work, so all other requests would fail after a promotion.',
  some: 'Other devices will receive the audit log.',
};
const RENEW = 'Install a valid certificate and send SIGHUP to the server.';
const CHECK_DISK = 'Check the disk or database, and the server log.';
const INSPECT = 'Run "holdfast operator raft autopilot state" on this cluster';

export const HOST_FINDINGS = {
  'audit-unfit': AUDIT.stop(unfit('audit', 'now')),
  'commits-unfit': STORAGE.stop(unfit('commits', 'now')),
  'storage-unfit': DISK.stop(unfit('storage', 'now')),
  'audit-unfit-if-promoted': AUDIT.warn(unfit('audit', 'if-promoted')),
  'commits-unfit-if-promoted': STORAGE.warn(unfit('commits', 'if-promoted')),
  'storage-unfit-if-promoted': DISK.warn(unfit('storage', 'if-promoted')),
  'no-audit-entries': AUDIT.stop(() => ({
    reason: 'No audit device takes entries on this host.',
    remedy: CAUSES.audit.remedy,
  })),
  'audit-disk-full': AUDIT.warn(({ path, others }: AuditDevice) => ({
    subject: path,
    reason: `The disk of the audit device is full on this host. ${others === 'none' ? AUDIT_EFFECTS.none : 'After a promotion, requests fail unless another device logs them.'}`,
    remedy: CAUSES.audit.remedy,
  })),
  'audit-device-fails': AUDIT.warn(auditFailure),
  'every-audit-device-fails': AUDIT.stop(auditFailure),
  'cluster-port-taken': CLUSTER_PORT.stop(({ address, problem }: { address: string; problem: string }) => ({
    subject: address,
    reason: `Secondaries could not connect to this cluster: ${problem}.`,
    remedy: 'Free the port, or change cluster_address in the listener.',
  })),
  'certificate-unreadable': CERTIFICATE.stop(
    ({ listener, problem }: { listener: string; problem: string }) => ({
      code: 'drift',
      subject: listener,
      reason: `The certificate cannot be read: ${problem}.`,
      remedy: RENEW,
    }),
  ),
  'certificate-early': CERTIFICATE.stop(validity((time) => `becomes valid in ${time}`)),
  'certificate-expired': CERTIFICATE.stop(validity((time) => `expired ${time} ago`)),
  'certificate-expiring': CERTIFICATE.warn(validity((time) => `is valid for another ${time}`)),
  'clock-skewed': CLOCK.warn(clockSkew),
  'clock-far-off': CLOCK.stop(clockSkew),
  'disk-filling': DISK.warn(diskSpace),
  'disk-full': DISK.stop(diskSpace),

  damaged: STORAGE.stop(() => ({
    code: 'damage',
    reason: 'The stored data is damaged.',
    remedy:
      'It is repaired automatically from a connected cluster or a backup. If this persists, run merkle-check, and use an intact cluster or restore a backup.',
  })),
  'storage-unreadable': STORAGE.stop(() => ({ reason: 'The storage cannot be read.', remedy: CHECK_DISK })),
  'apply-fails': STORAGE.stop(({ records, failure }: { records: number; failure: string }) => ({
    reason: `A promotion must first apply ${walEntries(records)}, and that fails: ${failure}.`,
    remedy: CHECK_DISK,
  })),
  'write-failed': STORAGE.stop(() => ({ reason: 'The storage failed a test write.', remedy: CHECK_DISK })),
  'write-slow': STORAGE.warn(({ ms }: { ms: number }) => ({
    reason: `A test write took ${durationText(ms)}.`,
    remedy: CHECK_DISK,
  })),
  'corruption-found': STORAGE.warn(({ time, now }: { time: number; now: number }) => ({
    reason: `The Merkle check at ${utc(time, now)} found corruption.`,
    remedy: 'The repair is being verified.',
  })),
  'data-unverified': STORAGE.warn(() => ({
    reason: `The data is ${UNVERIFIED}.`,
    remedy: 'The verification runs in the background. A promotion need not wait for it.',
  })),

  'raft-unknown': RAFT.warn(() => ({
    reason: 'The health of the Raft nodes is unknown.',
    remedy: `${INSPECT}.`,
  })),
  'raft-nodes-unhealthy': RAFT.warn(
    ({ servers, tolerance }: RaftHealth & { servers: readonly RaftNode[] }) => ({
      reason: [
        ...servers.flatMap(({ id, problem }) => (problem ? [`Node ${id} ${RAFT_PROBLEMS[problem]}.`] : [])),
        `The Raft failure tolerance is ${tolerance}.`,
      ].join(' '),
      remedy: `${INSPECT}, then repair or remove the node.`,
    }),
  ),
  'raft-intolerant': RAFT.warn(({ tolerance, isChanging }: RaftHealth & { isChanging: boolean }) => ({
    reason: `The Raft failure tolerance is ${tolerance}.`,
    remedy: isChanging
      ? 'Wait until every voter has stored the last change of the voters.'
      : 'Run at least three voters.',
  })),

  'binaries-unknown': PLUGINS.warn(({ node }: { node: string }) => ({
    subject: node,
    reason: 'Whether it has the registered plugin binaries is unknown.',
    remedy: 'If this persists, start, unseal or connect it, and check the disk of plugin_directory.',
  })),
  /** `problems` is as the node's cluster has sent it in a heartbeat. */
  'binaries-unusable': PLUGINS.warn(({ node, problems }: { node: string; problems: string }) => ({
    subject: node,
    reason: problems,
    remedy:
      'Install the registered binary in plugin_directory of that node, or repair what its log names. A plugin that nothing uses can be deregistered.',
  })),
  'calls-interrupted': CALLS.warn(({ mounts }: { mounts: readonly string[] }) => ({
    reason: `Calls to external systems may have been interrupted in the last 24 hours: ${mounts.join(', ')}.`,
    remedy:
      'Test the rotated credentials of these mounts, reset those that fail, and look for accounts without a lease. The server log names each mount.',
  })),
};

export function freeSpaceText(freeBytes: number): string {
  const mib = Math.floor(freeBytes / 1024 ** 2);
  return `${mib < 1024 ? `${mib} MiB` : `${(mib / 1024).toFixed(1)} GiB`} of disk space is free`;
}

/** The words for a failed self-test. `isAlone` means that no other node of the cluster can take over. */
function unfit(cause: Cause, fails: 'now' | 'if-promoted') {
  const { reason, remedy } = CAUSES[cause];
  const effect = fails === 'now' ? '' : ' Requests to this node would fail after a promotion.';
  return ({ isAlone }: { isAlone: boolean }): Words => ({
    subject: 'this node',
    reason: `This node is unfit: ${reason}.${isAlone ? ' No other node of this cluster can take over.' : ''}${effect}`,
    remedy,
  });
}

function auditFailure({ path, problem, others }: AuditDevice & { problem: string }): Words {
  return {
    subject: path,
    reason: `The audit device cannot be opened on this host (${problem}). ${AUDIT_EFFECTS[others]}`,
    remedy:
      'Make its path writable or its collector reachable for this server, or enable another audit device on the primary and disable this one there.',
  };
}

function validity(phrase: (time: string) => string) {
  return ({ listener, ms }: Validity): Words => ({
    subject: listener,
    reason: `The certificate ${phrase(durationText(ms))}.`,
    remedy: RENEW,
  });
}

function clockSkew({ skewMs }: { skewMs: number }): Words {
  const [direction, effect] = skewMs > 0 ? ['behind', 'later'] : ['ahead of', 'earlier'];
  return {
    reason: `The clock is ${durationText(Math.abs(skewMs))} ${direction} the primary's: after a promotion tokens and leases expire that much ${effect}.`,
    remedy: 'Synchronize both hosts with the same NTP source.',
  };
}

function diskSpace({ freeBytes }: { freeBytes: number }): Words {
  return {
    reason: `Only ${freeSpaceText(freeBytes)}: writes fail when the disk is full.`,
    remedy: 'Free disk space, or move the data to a larger disk.',
  };
}
