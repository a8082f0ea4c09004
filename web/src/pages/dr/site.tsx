/** One cluster in a topology picture, with its nodes. */
import './dr.css';
import type { TopologyCluster } from '@holdfast/api/history';
import type { ReactNode } from 'react';
import type { StatusLabel } from '../../cluster/labels.ts';
import { clusterLabel } from '../../cluster/names.ts';
import { Tag } from '../../components/page.tsx';
import { UiLink } from '../../components/ui-link.tsx';

export function Site({
  cluster,
  role,
  action,
}: {
  readonly cluster: Pick<TopologyCluster, 'cluster_name' | 'api_address' | 'this_cluster' | 'nodes'>;
  readonly role: StatusLabel;
  /** A link to an operation on that cluster. */
  readonly action?: ReactNode;
}) {
  return (
    <div className={`site ${role.tone}`}>
      <div className="card-head">
        <h3>{clusterLabel(cluster)}</h3>
        <Tag tone={role.tone}>{role.text}</Tag>
      </div>
      <p className="help">
        {cluster.this_cluster ? 'You are here' : <UiLink address={cluster.api_address} />}
        {action && <> · {action}</>}
      </p>
      {cluster.nodes.map(({ address, state }) => (
        <p key={address} className="site-node">
          <code>{address.replace(/^https?:\/\//, '')}</code>
          <span className="help">{state} node</span>
        </p>
      ))}
    </div>
  );
}
