/** A page that needs DR replication to be enabled. */
import type { ReactNode } from 'react';
import type { DrStatus } from '../../cluster/facts.ts';
import { useCluster } from '../../cluster/use-cluster.ts';
import { ReplicationFrame } from './frame.tsx';
import { NotEnabled } from './not-enabled.tsx';
import { isEnabled } from './types.ts';

/**
 * `children` gets the status once replication is enabled. With `alone`, the page also shows on a cluster that is in no
 * replication set.
 */
export function DrLayout({
  alone = false,
  children,
}: {
  readonly alone?: boolean;
  readonly children: (dr: DrStatus) => ReactNode;
}) {
  const { dr } = useCluster();
  const isShown = dr !== undefined && (isEnabled(dr) || (alone && dr.mode === 'disabled'));
  return <ReplicationFrame>{isShown ? children(dr) : <NotEnabled type="dr" />}</ReplicationFrame>;
}
