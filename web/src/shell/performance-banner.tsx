/** On every page of a performance secondary that is cut off, fenced or resynchronizing. */
import { Link, useLocation } from 'wouter';
import { secondaryTrouble } from '../cluster/performance.ts';
import { useCluster } from '../cluster/use-cluster.ts';
import { Notice } from '../components/page.tsx';
import { useNamespace } from '../session/use-store.ts';

const PAGE = '/replication/performance';

export function PerformanceBanner() {
  const { performance, reachable, screen } = useCluster();
  const [path] = useLocation();
  const isInRoot = useNamespace() === '';
  const trouble = reachable && performance?.mode === 'secondary' ? secondaryTrouble(performance) : undefined;
  if (trouble === undefined) return null;
  return (
    <Notice tone={trouble.role.tone} title={trouble.title}>
      <p>
        {trouble.text}{' '}
        {screen === 'app' && isInRoot && !path.startsWith(PAGE) && <Link href={PAGE}>Show the status</Link>}
      </p>
    </Notice>
  );
}
