/**
 * Whether each cluster of the replication set would unseal itself after a restart. A failing seal only warns: a cluster that is
 * unsealed can take over without its key service. Pure.
 */
import { SEAL } from '@holdfast/api/checks';
import type { Check } from '@holdfast/api/failover';
import { isPrimaryReachable, SILENT_MS_MAX } from '../../dr/facts/serving.ts';
import type { SealReport } from '../../dr/protocol/seal-report.ts';
import type { DrSnapshot } from '../facts/snapshot.ts';
import { finding } from '../findings/table.ts';

export function wouldStaySealed({ condition }: SealReport): boolean {
  return !['healthy', 'unknown', 'degraded', 'not-wrapped'].includes(condition);
}

export function ownSealCheck(report: SealReport): Check {
  return sealCheck('', 'this cluster', report);
}

/** One check for each peer with an auto seal. For a peer that is unreachable now, only a failure is reported. */
export function peerSealChecks(snapshot: DrSnapshot): readonly Check[] {
  const { sessions, view, monotonic } = snapshot;
  const secondaries = sessions.map(({ id, seal, connected, lastHeardMonotonic }) => ({
    subject: id,
    owner: 'the secondary',
    seal,
    isHeard: connected && monotonic - lastHeardMonotonic <= SILENT_MS_MAX,
  }));
  const primary = { subject: 'primary', owner: 'the primary', seal: view.primarySeal };
  return [...secondaries, { ...primary, isHeard: isPrimaryReachable(snapshot) }].flatMap(
    ({ subject, owner, seal, isHeard }) => {
      if (seal === undefined) return [];
      const check = sealCheck(subject, owner, seal);
      if (isHeard) return [check];
      return check.state === 'go' ? [] : [{ ...check, reason: `At the last contact: ${check.reason}` }];
    },
  );
}

function sealCheck(subject: string, owner: string, { type, condition }: SealReport): Check {
  return condition === 'healthy'
    ? SEAL.of(subject).go(`The ${type} seal of ${owner} works, so a restart needs no key holders.`)
    : finding('seal-failing', { subject, owner, type, condition });
}
