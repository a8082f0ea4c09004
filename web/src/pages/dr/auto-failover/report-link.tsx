import type { LastFailover } from '@holdfast/api/auto-failover';
import { Link } from 'wouter';
import { useCluster } from '../../../cluster/use-cluster.ts';
import { UiLink } from '../../../components/ui-link.tsx';

/** A link to the report of the last automatic failover, which is stored on the promoted cluster. */
export function ReportLink({ last }: { readonly last: LastFailover }) {
  const { dr, seal } = useCluster();
  const page = `dr/reports?id=${last.report}`;
  if (seal?.clusterName === last.to) return <Link href={`/${page}`}>Show the report</Link>;
  const promoted = dr?.serving?.cluster_name === last.to && dr.serving;
  return (
    promoted && (
      <UiLink address={promoted.api_address} page={page}>
        Show the report on {last.to}
      </UiLink>
    )
  );
}
