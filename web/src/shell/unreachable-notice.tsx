/** While the server does not respond: how old the page is, and links to the other clusters, whose first pages have the next step. */

import type { WhoServes } from '@holdfast/api/failover';
import { CLUSTER_STATE_LABELS } from '../cluster/labels.ts';
import { clusterLabel, otherClusters, thisCluster } from '../cluster/names.ts';
import { useCluster, useUnknownSince } from '../cluster/use-cluster.ts';
import { Notice } from '../components/page.tsx';
import { durationText } from '../components/time.ts';
import { UiLink } from '../components/ui-link.tsx';
import { useNow } from '../components/use-now.ts';

const UNKNOWN = 'State unknown';

export function UnreachableNotice({ who }: { readonly who: WhoServes | undefined }) {
  const { seal, at, dr } = useCluster();
  useNow();
  const since = useUnknownSince();
  const secondsAgo = Math.round((performance.now() - at) / 1000);
  const others =
    who?.clusters.map((seen) => ({
      label: clusterLabel(seen),
      apiAddress: seen.api_address,
      // Show "unknown" rather than "unreachable": the peer may be up but refuse this browser, or have a certificate that it does
      // not trust.
      state: seen.state === 'unreachable' ? UNKNOWN : CLUSTER_STATE_LABELS[seen.state].text,
    })) ?? otherClusters(dr).map((other) => ({ ...other, state: UNKNOWN }));
  return (
    <Notice tone="danger" runbook="a-node-is-down">
      {/* Announced once by screen readers, while the seconds below keep counting. */}
      <strong role="alert">{thisCluster(seal, location.origin).label} is not responding.</strong>
      {seal !== undefined && (
        <p>
          This page is as of {since}, {durationText(secondsAgo)} ago. It keeps retrying and resumes
          automatically.
        </p>
      )}
      {seal === undefined && <p>This page keeps retrying and resumes automatically.</p>}
      {others.length > 0 && (
        <div role="status">
          <p>Open another cluster for the next step:</p>
          {others.map(({ label, apiAddress, state }) => (
            <p key={apiAddress}>
              <strong>{label}</strong> (<UiLink address={apiAddress} />
              ): {state}.
            </p>
          ))}
        </div>
      )}
    </Notice>
  );
}
