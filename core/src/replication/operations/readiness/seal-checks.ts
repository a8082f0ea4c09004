/**
 * Whether each cluster of the replication set would unseal itself after a restart. A failing seal only warns: a cluster that is
 * unsealed can take over without its key service. Pure.
 */
import { SEAL } from '@holdfast/api/checks';
import type { Check } from '@holdfast/api/failover';
import { isPrimaryReachable, SILENT_MS_MAX } from '../../dr/facts/serving.ts';
import type { SealCondition, SealReport } from '../../dr/protocol/seal-report.ts';
import type { DrSnapshot } from '../facts/snapshot.ts';

type Problem = { readonly reason: string; readonly remedy: string };

const DETAILS = 'Run "holdfast read sys/seal-backend-status" there for the cause.';
const WOULD_STAY_SEALED = 'It would stay sealed after a restart.';
const NO_RESTART = `Do not restart it until the seal works. ${DETAILS}`;

/** Each reason continues "The awskms seal of this cluster". */
const PROBLEMS: { readonly [condition in Exclude<SealCondition, 'healthy'>]: Problem } = {
  unknown: { reason: 'has not been checked yet.', remedy: 'Try again in a minute.' },
  degraded: {
    reason: 'can unseal it, but one of its key services fails a check.',
    remedy: `Repair or remove the failing seal. ${DETAILS}`,
  },
  'not-wrapped': {
    reason: 'works, but the root key is not wrapped under the current key of every seal.',
    remedy: `Keep the previous keys until the rewrap has finished. ${DETAILS}`,
  },
  'recovery-keys': {
    reason:
      'does not work. The cluster was unsealed with recovery keys, and a restart would need them again.',
    remedy: `Repair the key service, or configure another. ${DETAILS}`,
  },
  misconfigured: {
    reason: `does not match the stored root key, or a seal migration is pending. ${WOULD_STAY_SEALED}`,
    remedy: 'Correct the seal stanzas or finish the migration. The server log there names the cause.',
  },
  unreachable: { reason: `cannot reach its key service. ${WOULD_STAY_SEALED}`, remedy: NO_RESTART },
  denied: {
    reason: `is denied access: its credentials have expired or lack a permission. ${WOULD_STAY_SEALED}`,
    remedy: NO_RESTART,
  },
  'key-unusable': {
    reason: `has a key that is disabled or deleted. ${WOULD_STAY_SEALED}`,
    remedy: NO_RESTART,
  },
  'wrong-key': { reason: `cannot decrypt the stored root key. ${WOULD_STAY_SEALED}`, remedy: NO_RESTART },
};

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
  const seal = `The ${type} seal of ${owner}`;
  if (condition === 'healthy')
    return SEAL.of(subject).go(`${seal} works, so a restart needs no key holders.`);
  const { reason, remedy } = PROBLEMS[condition];
  return SEAL.of(subject).warn(`${seal} ${reason}`, remedy);
}
