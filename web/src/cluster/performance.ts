/** The status of performance replication, and what the header and the banners say about it. Pure. */
import type { PerformanceSecondaryStatus, PerformanceStatus } from '@holdfast/api/performance-status';
import type { Json } from '../api/call.ts';
import { durationText } from '../components/time.ts';
import { object } from './json-fields.ts';
import type { StatusLabel } from './labels.ts';

export type EnabledPerformance = Exclude<PerformanceStatus, { readonly mode: 'disabled' }>;

/** Returns the performance replication status from the data of sys/replication/status. */
export function performanceIn(status: Json | undefined): PerformanceStatus | undefined {
  // The server that answers also served this page, so the declared type holds.
  return object(status?.['performance']) as PerformanceStatus | undefined;
}

/** Whether the cluster has just joined a replication set, which replaces its tokens. A demoted or fenced primary keeps them. */
export function joinedAsSecondary(
  before: PerformanceStatus | undefined,
  now: PerformanceStatus | undefined,
): boolean {
  return now?.mode === 'secondary' && (before?.mode === 'disabled' || before?.mode === 'bootstrapping');
}

/** Returns the display name of the cluster's performance replication role; undefined if it has none. */
export function performanceRole(status: PerformanceStatus | undefined): string | undefined {
  if (status?.mode === 'primary') return `Performance primary${status.state === 'running' ? '' : ', idle'}`;
  if (status?.mode === 'secondary') return secondaryProblem(status)?.role.text ?? 'Performance secondary';
  return status?.mode === 'bootstrapping' ? 'Becoming a performance secondary' : undefined;
}

export type SecondaryProblem = { readonly role: StatusLabel; readonly title: string; readonly text: string };

const NO_SHARED_WRITES = 'Shared writes are refused. Reads, tokens, leases and local mounts keep working.';

/** Why the clients of a secondary do not get its full service; undefined when they do. */
export function secondaryProblem(status: PerformanceSecondaryStatus): SecondaryProblem | undefined {
  if (status.fenced !== null) {
    return {
      role: { text: 'Fenced performance primary', tone: 'danger' },
      title: 'This cluster was replaced as performance primary.',
      text: status.fenced.reason,
    };
  }
  if (status.partial) {
    return {
      role: { text: 'Performance secondary, syncing', tone: 'warning' },
      title: 'This cluster is resynchronizing with its performance primary.',
      text: 'Its own copy of the shared data is not served until the Merkle roots match.',
    };
  }
  if (status.connection_state === 'ready') return undefined;
  const staleness =
    status.lag_seconds === null
      ? 'The age of the shared data is unknown.'
      : `The shared data is up to ${durationText(Math.ceil(status.lag_seconds))} old.`;
  return status.connection_state === 'idle'
    ? {
        role: { text: 'Performance secondary, idle', tone: 'warning' },
        title: 'This performance secondary has no primary.',
        text: NO_SHARED_WRITES,
      }
    : {
        role: { text: 'Performance secondary, cut off', tone: 'danger' },
        title: 'This cluster is cut off from its performance primary.',
        text: `${staleness} ${NO_SHARED_WRITES}`,
      };
}
