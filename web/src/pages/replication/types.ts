/**
 * Describes the two types of replication, DR and performance, for the pages and forms that serve both: their titles, and the
 * endpoint of each operation.
 */
import type { Endpoint } from '@holdfast/api';
import * as dr from '@holdfast/api/endpoints/sys-replication';
import * as drHistory from '@holdfast/api/endpoints/sys-replication-history';
import * as performance from '@holdfast/api/endpoints/sys-replication-performance';
import * as operations from '@holdfast/api/endpoints/sys-replication-performance-operations';
import * as drSafety from '@holdfast/api/endpoints/sys-replication-safety';
import type { Cluster } from '../../cluster/watch.ts';
import { type REPLICATION_TYPES, TYPE_TITLES } from '../../replication-pages.ts';

export type ReplicationType = (typeof REPLICATION_TYPES)[number];

type Operation =
  | 'enablePrimary'
  | 'enableSecondary'
  | 'generatePublicKey'
  | 'revokeSecondary'
  | 'reindex'
  | 'doctor'
  | 'events'
  | 'lag'
  | 'stranded'
  | 'strandedSet'
  | 'strandedRecords'
  | 'putBack'
  | 'putBackSet';

type Description = Readonly<Record<Operation, Endpoint>> & {
  readonly title: string;
  /** The label and description of the type's radio button. */
  readonly choice: { readonly label: string; readonly text: string };
  /** Whether this cluster has finished its initial sync as a new secondary, or has failed in it. */
  readonly hasJoined: (cluster: Cluster) => boolean;
};

export const TYPES: Readonly<Record<ReplicationType, Description>> = {
  dr: {
    title: TYPE_TITLES.dr,
    choice: {
      label: 'Disaster Recovery (DR)',
      text: 'Protects against the loss of a whole cluster. Secondaries serve no clients until they are promoted.',
    },
    hasJoined: ({ dr: status }) =>
      status?.mode === 'secondary' && (status.state === 'stream-wals' || status.last_error !== ''),
    enablePrimary: dr.sysReplicationDrPrimaryEnable,
    enableSecondary: dr.sysReplicationDrSecondaryEnable,
    generatePublicKey: dr.sysReplicationDrSecondaryGeneratePublicKey,
    revokeSecondary: dr.sysReplicationDrPrimaryRevokeSecondary,
    reindex: dr.sysReplicationDrReindex,
    doctor: drSafety.sysReplicationDrDoctor,
    events: drHistory.sysReplicationDrEvents,
    lag: drHistory.sysReplicationDrLag,
    stranded: dr.sysReplicationDrStranded,
    strandedSet: dr.sysReplicationDrStrandedSet,
    strandedRecords: dr.sysReplicationDrStrandedRecords,
    putBack: drSafety.sysReplicationDrPutBack,
    putBackSet: drSafety.sysReplicationDrPutBackSet,
  },
  performance: {
    title: TYPE_TITLES.performance,
    choice: { label: 'Performance', text: 'Secondaries serve reads and logins, and forward shared writes.' },
    hasJoined: ({ performance: status }) => status?.mode === 'secondary',
    enablePrimary: performance.sysReplicationPerformancePrimaryEnable[0],
    enableSecondary: performance.sysReplicationPerformanceSecondaryEnable[0],
    generatePublicKey: performance.sysReplicationPerformanceSecondaryGeneratePublicKey[0],
    revokeSecondary: performance.sysReplicationPerformancePrimaryRevokeSecondary[0],
    reindex: operations.sysReplicationPerformanceReindex,
    doctor: operations.sysReplicationPerformanceDoctor,
    events: operations.sysReplicationPerformanceEvents,
    lag: operations.sysReplicationPerformanceLag,
    stranded: operations.sysReplicationPerformanceStranded,
    strandedSet: operations.sysReplicationPerformanceStrandedSet,
    strandedRecords: operations.sysReplicationPerformanceStrandedRecords,
    putBack: operations.sysReplicationPerformancePutBack,
    putBackSet: operations.sysReplicationPerformancePutBackSet,
  },
};

export function isEnabled(status: Cluster[ReplicationType]): boolean {
  return status !== undefined && status.mode !== 'disabled' && status.mode !== 'unsupported';
}
