/** The health of the cluster in a word, for the header. Pure. */
import type { Words } from './words.ts';

export type HealthFacts = {
  /** Whether the page knows the cluster's replication status now. */
  readonly isKnown: boolean;
  readonly isOutage: boolean;
  readonly hasLostWrites: boolean;
  /** Its DR role and its performance role. */
  readonly roles: readonly Words[];
};

export function healthWords({ isKnown, isOutage, hasLostWrites, roles }: HealthFacts): Words {
  if (!isKnown) return { text: 'Health unknown', tone: 'neutral' };
  if (isOutage || roles.some(({ tone }) => tone === 'danger')) return { text: 'Unhealthy', tone: 'danger' };
  if (hasLostWrites || roles.some(({ tone }) => tone === 'warning'))
    return { text: 'Needs attention', tone: 'warning' };
  return { text: 'Healthy', tone: 'success' };
}
