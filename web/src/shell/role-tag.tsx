import { Link } from 'wouter';
import { aclStore } from '../api/acl-store.ts';
import { reaches } from '../api/reach.ts';
import { roleText } from '../cluster/labels.ts';
import { performanceRole } from '../cluster/performance.ts';
import { HOME } from '../cluster/screen.ts';
import { healthOf, summaryStore } from '../cluster/summary-store.ts';
import { useCluster } from '../cluster/use-cluster.ts';
import { Tag } from '../components/page.tsx';
import { CLUSTER_ENTRIES } from '../navigation.ts';
import { homeStore, namespaceStore } from '../session/namespace.ts';
import { useStore } from '../session/use-store.ts';

/**
 * The roles of the cluster and the health of the deployment, at the top of every page. After a login only operators see them.
 * Trouble that affects other users has a banner.
 */
export function RoleTag() {
  const { seal, dr, performance, health, reachable, screen, locked } = useCluster();
  const isShown = useIsOperator() || screen !== 'app';
  const summary = useStore(summaryStore);
  if (seal === undefined) return null;
  if (!reachable) return <Tag tone="danger">No response</Tag>;
  if (!isShown) return null;
  const ofPerformance = performanceRole(performance);
  return (
    <>
      {ofPerformance && <Tag>{ofPerformance}</Tag>}
      {!(ofPerformance && dr?.mode === 'disabled') && <Tag>{roleText(seal, dr, locked)}</Tag>}
      {health?.performanceStandby && <Tag>Performance standby node</Tag>}
      {summary && (
        <Link
          href={HOME[screen]}
          className={`health ${healthOf(summary).tone}`}
          title={summary.problems[0]?.text}
        >
          <span className="visually-hidden">Health: </span>
          {healthOf(summary).text}
        </Link>
      )}
    </>
  );
}

/**
 * Whether the token may open any page for operating the cluster. In a child namespace the loaded rules do not show that, so any
 * token of the root namespace counts there.
 */
function useIsOperator(): boolean {
  const acl = useStore(aclStore);
  const isInChild = useStore(namespaceStore) !== '';
  if (useStore(homeStore) !== '' || acl === undefined) return false;
  return isInChild || CLUSTER_ENTRIES.some(({ needs }) => needs?.some((area) => reaches(acl, area)));
}
