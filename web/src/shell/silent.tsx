/** While the server does not answer: how old the page is, and who serves now. */

import type { WhoServes } from '@holdfast/api/failover';
import { clusterLabel, otherClusters, thisCluster } from '../cluster/names.ts';
import { useCluster } from '../cluster/use-cluster.ts';
import { useUnknownSince } from '../cluster/use-outage.ts';
import { SIGHTING } from '../cluster/words.ts';
import { Notice } from '../components/page.tsx';
import { durationText } from '../components/time.ts';
import { UiLink } from '../components/ui-link.tsx';
import { useNow } from '../components/use-now.ts';

export function Silent({ who }: { readonly who: WhoServes | undefined }) {
  const { seal, at } = useCluster();
  useNow();
  const since = useUnknownSince();
  const secondsAgo = Math.round((performance.now() - at) / 1000);
  return (
    <Notice tone="danger" runbook="a-node-is-down">
      {/* Read out once; the seconds below go on. */}
      <strong role="alert">{thisCluster(seal, location.origin).label} is not responding.</strong>
      {seal !== undefined && (
        <p>
          This page is as of {since}, {durationText(secondsAgo)} ago. It keeps retrying and resumes
          automatically.
        </p>
      )}
      {seal === undefined && <p>This page keeps retrying and resumes automatically.</p>}
      {who?.clusters.some(({ state }) => state !== 'unreachable') ? <Answers who={who} /> : <Links />}
    </Notice>
  );
}

function Answers({ who: { serving, clusters, summary } }: { readonly who: WhoServes }) {
  if (serving !== null) {
    const hasRival = clusters.filter(({ serves }) => serves).length > 1;
    return (
      <p role="status">
        <strong>{hasRival ? summary : `${clusterLabel(serving)} is the active primary.`}</strong> Clients and
        logins go to <UiLink address={serving.api_address} />.
      </p>
    );
  }
  return (
    <>
      <p role="status">
        <strong>No reachable cluster is an active primary.</strong>
      </p>
      {clusters.map((other) => (
        <p key={other.cluster_id}>
          {clusterLabel(other)} (<UiLink address={other.api_address} />
          ): {SIGHTING[other.state].text}.{' '}
          {other.state === 'standby' && (
            <UiLink address={other.api_address} page="dr/failover">
              Fail over to {clusterLabel(other)}
            </UiLink>
          )}
        </p>
      ))}
    </>
  );
}

/** This browser reaches no peer, or does not trust their certificates yet. */
function Links() {
  const { dr } = useCluster();
  const others = otherClusters(dr);
  const isMany = others.length > 1;
  return (
    <>
      {others.length > 0 && (
        <p>
          Check {isMany ? 'the other clusters of the set' : 'the other cluster of the set'} now:{' '}
          {others.map((other, place) => (
            <span key={other.apiAddress}>
              {place > 0 && ', '}
              {other.label} (<UiLink address={other.apiAddress} />)
            </span>
          ))}
        </p>
      )}
      {dr?.role === 'primary' &&
        others.map(({ label, apiAddress }) => (
          <p key={apiAddress}>
            <UiLink address={apiAddress} page="dr/failover">
              Find the active primary, or fail over to {label}
            </UiLink>
          </p>
        ))}
    </>
  );
}
