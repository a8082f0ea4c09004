/** The current state that each cluster of the replication set reports, and each DR secondary's last contact with its primary. */
import type { WhoServes } from '@holdfast/api/failover';
import { CLUSTER_STATE_LABELS } from '../../cluster/labels.ts';
import { clusterLabel } from '../../cluster/names.ts';
import { useCluster } from '../../cluster/use-cluster.ts';
import { Ago } from '../../components/ago.tsx';
import { Notice, Table, Tag } from '../../components/page.tsx';
import { clockText, numberText } from '../../components/time.ts';
import { UiLink } from '../../components/ui-link.tsx';
import type { FailoverWarning } from './failover-warnings.ts';

export function ClusterStates({ who }: { readonly who: WhoServes }) {
  const { dr } = useCluster();
  const sharesWal = dr?.source === undefined;
  return (
    <Table
      label="Clusters of the replication set"
      columns={['Cluster', 'State', 'Last primary contact', ...(sharesWal ? ['Last WAL entry'] : [])]}
    >
      {who.clusters.map((cluster) => (
        <tr key={cluster.cluster_id + cluster.api_address}>
          <td>
            <p>
              <strong>{clusterLabel(cluster)}</strong>
              <span className="help block">
                {cluster.this_cluster ? 'You are here' : <UiLink address={cluster.api_address} />}
              </span>
            </p>
          </td>
          <td>
            {cluster.state === 'left' && cluster.serves ? (
              <Tag tone="danger">Serving outside the set</Tag>
            ) : cluster.this_cluster && dr?.role === 'fenced' ? (
              <Tag tone="danger">Fenced</Tag>
            ) : (
              <Tag tone={CLUSTER_STATE_LABELS[cluster.state].tone}>
                {CLUSTER_STATE_LABELS[cluster.state].text}
              </Tag>
            )}
          </td>
          <td className={cluster.last_contact === null ? 'blank' : undefined}>
            <p>
              <Ago time={cluster.last_contact} never="–" />
              {cluster.last_contact !== null && (
                <span className="help block">
                  {clockText(cluster.last_contact)}
                  {cluster.contact_address && `, from ${cluster.contact_address.replace('https://', '')}`}
                </span>
              )}
            </p>
          </td>
          {sharesWal && (
            <td className={cluster.last_index === null ? 'blank' : undefined}>
              {numberText(cluster.last_index ?? undefined) || '–'}
            </td>
          )}
        </tr>
      ))}
    </Table>
  );
}

export function FailoverWarnings({ doubts }: { readonly doubts: readonly FailoverWarning[] }) {
  return doubts.map(({ title, text, cluster }) => (
    <Notice key={title} tone="danger" title={title}>
      <p>
        {text} {cluster && <UiLink address={cluster.api_address}>Open {clusterLabel(cluster)}</UiLink>}
      </p>
    </Notice>
  ));
}
