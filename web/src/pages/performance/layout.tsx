/** Pages that need performance replication to be enabled. */
import type { PerformancePrimaryStatus } from '@holdfast/api/performance-status';
import type { ReactNode } from 'react';
import type { EnabledPerformance } from '../../cluster/performance.ts';
import { useCluster } from '../../cluster/use-cluster.ts';
import { Empty } from '../../components/page.tsx';
import { ReplicationFrame } from '../replication/frame.tsx';
import { NotEnabled } from '../replication/not-enabled.tsx';

/** `children` gets the status, once performance replication is enabled. */
export function PerformanceLayout({
  children,
}: {
  readonly children: (status: EnabledPerformance) => ReactNode;
}) {
  const { performance } = useCluster();
  const status = performance?.mode === 'disabled' ? undefined : performance;
  return (
    <ReplicationFrame type="performance">
      {status === undefined ? <NotEnabled type="performance" /> : children(status)}
    </ReplicationFrame>
  );
}

/** A page that only a primary has. */
export function PrimaryLayout({
  children,
}: {
  readonly children: (status: PerformancePrimaryStatus) => ReactNode;
}) {
  return (
    <PerformanceLayout>
      {(status) =>
        status.mode === 'primary' ? (
          children(status)
        ) : (
          <Empty title="This cluster is not the performance primary">
            Secondaries and their filters are managed on the primary.
          </Empty>
        )
      }
    </PerformanceLayout>
  );
}
