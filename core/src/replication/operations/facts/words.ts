/** How checks, plans and reports name clusters, counts and ages. */
import { counted } from '@holdfast/api/counted';
import type { Peer } from '../../dr/rows.ts';

export function clusterNameOf(cluster: Peer | undefined): string {
  return cluster?.clusterName || (cluster?.clusterId ? `cluster ${cluster.clusterId}` : 'the primary');
}

/** Formats a cluster as `dublin (https://dublin:8200)`. */
export function nameAndAddressOf(cluster: Peer): string {
  return cluster.apiAddress === ''
    ? clusterNameOf(cluster)
    : `${clusterNameOf(cluster)} (${cluster.apiAddress})`;
}

/** The name of a cluster, reduced to the characters that a secondary ID allows. */
export function secondaryIdFor({ clusterName = '', clusterId }: Peer): string {
  return (clusterName.slice(0, 100).match(/\w+(?:[.-]\w+)*/g) ?? [clusterId]).join('-');
}

const DAY_MS = 86_400_000;

export function daysSince(time: number, now: number): number {
  return Math.max(0, Math.floor((now - time) / DAY_MS));
}

export function daysAgo(days: number): string {
  return `${days === 0 ? 'less than a day' : counted(days, 'day')} ago`;
}

/** The hint that follows a suggested command with -dr-token, so that on-call does not call the key holders for it. */
export const OR_BATCH_TOKEN = 'With a batch token in VAULT_TOKEN, such as the on-call token, omit -dr-token.';
