import { healthWords } from '../cluster/health.ts';
import { performanceWords } from '../cluster/performance.ts';
import { useCluster } from '../cluster/use-cluster.ts';
import { useOutageTitle, useUnknownSince } from '../cluster/use-outage.ts';
import { roleWords } from '../cluster/words.ts';
import { Tag } from '../components/page.tsx';

/** The roles and the health of the cluster, and whether this node is a performance standby, at the top of every page. */
export function RoleTag() {
  const { seal, dr, performance, health, reachable } = useCluster();
  const outage = useOutageTitle();
  const unknownSince = useUnknownSince();
  if (seal === undefined) return null;
  if (!reachable) return <Tag tone="danger">No response</Tag>;
  const ofPerformance = performanceWords(performance);
  const ofDr = ofPerformance !== undefined && dr?.mode === 'disabled' ? undefined : roleWords(seal, dr);
  const roles = [ofPerformance, ofDr].filter((role) => role !== undefined);
  const state = healthWords({
    isKnown: dr !== undefined && unknownSince === undefined,
    isOutage: outage !== undefined,
    hasLostWrites: dr?.lostWrites !== undefined,
    roles,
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
          title={outage ?? 'From the seal status and the replication status'}
        >
          {state.text}
        </span>
      )}
    </>
  );
}
