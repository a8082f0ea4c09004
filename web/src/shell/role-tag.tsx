import { sysSealBackendStatus } from '@holdfast/api/endpoints/sys-seal';
import { aclStore } from '../api/acl-store.ts';
import { reaches } from '../api/reach.ts';
import { useRead } from '../api/use-read.ts';
import { healthWords } from '../cluster/health.ts';
import { performanceWords } from '../cluster/performance.ts';
import { summaryStore } from '../cluster/summary-store.ts';
import { useCluster } from '../cluster/use-cluster.ts';
import { useOutageTitle, useUnknownSince } from '../cluster/use-outage.ts';
import { roleWords } from '../cluster/words.ts';
import { Tag } from '../components/page.tsx';
import { CLUSTER_ENTRIES } from '../navigation.ts';
import { homeStore, namespaceStore } from '../session/namespace.ts';
import { useStore } from '../session/use-store.ts';

/**
 * The roles and the health of the cluster, and whether this node is a performance standby, at the top of every page. After a login
 * only operators see them. Trouble that affects other users has a banner.
 */
export function RoleTag() {
  const { seal, dr, performance, health, reachable, screen, locked } = useCluster();
  const isShown = useIsOperator() || screen !== 'app';
  const outage = useOutageTitle();
  const summary = useStore(summaryStore);
  const unknownSince = useUnknownSince();
  const hasKeyService = seal?.auto !== undefined && seal.initialized && !seal.sealed;
  const { answer, error } = useRead(
    sysSealBackendStatus,
    {},
    { token: null, namespace: '', everyMs: 10_000, when: hasKeyService && isShown },
  );
  const checked = error === undefined ? answer : undefined;
  if (seal === undefined) return null;
  if (!reachable) return <Tag tone="danger">No response</Tag>;
  if (!isShown) return null;
  const ofPerformance = performanceWords(performance);
  const ofDr =
    ofPerformance !== undefined && dr?.mode === 'disabled' ? undefined : roleWords(seal, dr, locked);
  const roles = [ofPerformance, ofDr].filter((role) => role !== undefined);
  const state = healthWords({
    isKnown: dr !== undefined && unknownSince === undefined,
    isOutage: outage !== undefined,
    hasLostWrites: dr?.lostWrites !== undefined,
    isSealWell: !hasKeyService || (checked && checked.data['healthy'] === true),
    roles,
    deployment: summary?.health,
  });
  return (
    <>
      {roles.map(({ text, tone }) => (
        <Tag key={text} tone={tone}>
          {text}
        </Tag>
      ))}
      {health?.performanceStandby && <Tag>Performance standby node</Tag>}
      {seal.initialized && !seal.sealed && (
        <span
          className={`health ${state.tone}`}
          title={
            outage ?? summary?.problems[0]?.text ?? 'From the checks of the seal and the replication status'
          }
        >
          {state.text}
        </span>
      )}
    </>
  );
}

/** A child namespace's rules say nothing of the cluster, so there any token of the root namespace counts. */
function useIsOperator(): boolean {
  const acl = useStore(aclStore);
  const isInChild = useStore(namespaceStore) !== '';
  if (useStore(homeStore) !== '' || acl === undefined) return false;
  return isInChild || CLUSTER_ENTRIES.some(({ needs }) => needs?.some((area) => reaches(acl, area)));
}
