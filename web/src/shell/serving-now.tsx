/** On every page of a cluster that is sealed or has lost its place: where clients get their secrets now. */
import { useLocation } from 'wouter';
import { clusterLabel } from '../cluster/names.ts';
import { useCluster } from '../cluster/use-cluster.ts';
import { useWhoServes } from '../cluster/use-who-serves.ts';
import { SIGHTING } from '../cluster/words.ts';
import { Notice } from '../components/page.tsx';
import { UiLink } from '../components/ui-link.tsx';

export default function ServingNow() {
  const { dr, reachable, screen } = useCluster();
  const [path] = useLocation();
  const { data } = useWhoServes();
  const others = data?.clusters.filter((cluster) => !cluster.this_cluster) ?? [];
  if (data === undefined || others.length === 0) return null;
  const { serving } = data;
  if (serving === null) {
    return (
      <Notice
        tone="warning"
        title="No active primary was found in the replication set."
        // A sealed node may be the primary, which needs an unseal and no failover.
        runbook={screen === 'sealed' ? undefined : 'the-primary-is-down'}
      >
        {others.map((other) => (
          <p key={other.api_address}>
            {clusterLabel(other)}: {SIGHTING[other.state].text}. <UiLink address={other.api_address} />
          </p>
        ))}
      </Notice>
    );
  }
  const writers = others.filter(({ serves }) => serves);
  if (writers.length > 1 || writers[0]?.state === 'left')
    return <Notice tone="danger" title={data.summary} runbook="two-clusters-are-primary" />;
  // The Replication area of a fenced primary begins with its successor.
  if (dr?.role === 'fenced' && /^\/(?:fenced|dr)(?:\/|$)/.test(path) && serving.cluster_id === dr.serving?.id)
    return null;
  return (
    <Notice
      title={`${clusterLabel(serving)} ${reachable ? 'is the active primary' : 'was the active primary at the last check'}.`}
    >
      <p>
        Clients and logins go to <UiLink address={serving.api_address} />.
      </p>
    </Notice>
  );
}
