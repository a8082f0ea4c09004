/** On every page of a performance secondary that is cut off, fenced or resynchronizing. */
import { Link, useLocation } from 'wouter';
import { secondaryProblem } from '../cluster/performance.ts';
import { useCluster } from '../cluster/use-cluster.ts';
import { ManualLink } from '../components/manual-link.tsx';
import { Notice } from '../components/page.tsx';
import { REPLICATION } from '../navigation.ts';
import { useOffered } from './use-offered.ts';

const PAGE = '/replication/performance';

export default function PerformanceBanner() {
  const { performance, reachable, screen } = useCluster();
  const [path] = useLocation();
  const isOperator = useOffered()(REPLICATION);
  const trouble = reachable && performance?.mode === 'secondary' ? secondaryProblem(performance) : undefined;
  if (trouble === undefined) return null;
  return (
    <Notice tone={trouble.role.tone} title={trouble.title}>
      <p>
        {trouble.text}{' '}
        {screen === 'app' && isOperator && !path.startsWith(PAGE) && <Link href={PAGE}>Show the status</Link>}
      </p>
      <ManualLink page="performance-replication" />
    </Notice>
  );
}
