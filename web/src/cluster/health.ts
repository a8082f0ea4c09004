/** The health of the cluster in a word, for the header. Pure. */
import type { Summary } from '@holdfast/api/summary/summarize';
import type { Words } from './words.ts';

export type HealthFacts = {
  /** Whether the page knows the cluster's replication status now. */
  readonly isKnown: boolean;
  readonly isOutage: boolean;
  readonly hasLostWrites: boolean;
  /** Whether the key services of an auto seal pass their checks; true without one. Undefined when that is not known. */
  readonly isSealWell: boolean | undefined;
  /** Its DR role and its performance role. */
  readonly roles: readonly Words[];
  /** Where the page shows the summary of the deployment, the header must not contradict it. */
  readonly deployment: Summary['health'] | undefined;
};

const UNKNOWN: Words = { text: 'Health unknown', tone: 'neutral' };

export function healthWords(facts: HealthFacts): Words {
  const { isKnown, isOutage, hasLostWrites, isSealWell, roles, deployment } = facts;
  if (!isKnown) return UNKNOWN;
  if (isOutage || deployment === 'critical' || roles.some(({ tone }) => tone === 'danger'))
    return { text: 'Unhealthy', tone: 'danger' };
  if (
    hasLostWrites ||
    deployment === 'warning' ||
    isSealWell === false ||
    roles.some(({ tone }) => tone === 'warning')
  )
    return { text: 'Needs attention', tone: 'warning' };
  return isSealWell ? { text: 'Healthy', tone: 'success' } : UNKNOWN;
}
