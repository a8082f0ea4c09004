/** While the server does not answer: how old the page is, and which clusters to look at instead. */
import { otherClusters, thisCluster } from '../cluster/names.ts';
import { useCluster } from '../cluster/use-cluster.ts';
import { Notice } from '../components/page.tsx';
import { clockText, durationText } from '../components/time.ts';
import { UiLink } from '../components/ui-link.tsx';
import { useNow } from '../components/use-now.ts';

export function Silent() {
  const { seal, dr, at } = useCluster();
  const now = useNow();
  const secondsAgo = Math.round((performance.now() - at) / 1000);
  const others = otherClusters(dr);
  const isMany = others.length > 1;
  return (
    <Notice tone="danger">
      {/* Read out once; the seconds below go on. */}
      <strong role="alert">{thisCluster(seal, location.origin).label} does not answer.</strong>
      {seal !== undefined && (
        <p>
          This page is as of {clockText(now - secondsAgo * 1000)}, {durationText(secondsAgo)} ago. It goes on
          trying, and continues by itself.
        </p>
      )}
      {seal === undefined && <p>This page goes on trying, and continues by itself.</p>}
      {others.length > 0 && (
        <p>
          Look at {isMany ? 'the other clusters of the set' : 'the other cluster of the set'} now:{' '}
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
              See who serves now, or fail over to {label}
            </UiLink>
          </p>
        ))}
    </Notice>
  );
}
