/** The frame of every page of the Replication area, in every role: the state of this cluster, then the navigation. */
import './frame.css';
import type { ReactNode } from 'react';
import { useLocation } from 'wouter';
import { useCluster } from '../../cluster/use-cluster.ts';
import type { Cluster } from '../../cluster/watch.ts';
import { PageHeader, Tag } from '../../components/page.tsx';
import { AreaNavigation, TypeSwitch } from './area-navigation.tsx';
import { pageAt } from './area-pages.ts';
import type { ReplicationType } from './types.ts';

export function ReplicationFrame({
  type = 'dr',
  title,
  children,
}: {
  readonly type?: ReplicationType;
  /** The title of an operation that takes over the page. Defaults to the state of the cluster. */
  readonly title?: string;
  readonly children: ReactNode;
}) {
  const cluster = useCluster();
  const [path] = useLocation();
  const page = pageAt(path, type);
  const isInSidebar = cluster.screen === 'dr-secondary' || cluster.screen === 'fenced';
  const state = type === 'dr' ? drTitle(cluster) : 'Performance Replication';
  return (
    <>
      <PageHeader
        title={title ?? state}
        part={title === undefined ? page?.label : undefined}
        tags={<RoleTags type={type} />}
        actions={<TypeSwitch type={type} page={page} />}
      />
      <div className="area">
        {!isInSidebar && <AreaNavigation type={type} page={page} />}
        <div className="area-page">{children}</div>
      </div>
    </>
  );
}

function drTitle({ screen, dr }: Cluster): string {
  if (dr?.source) return `Warm standby of ${dr.source.cluster_name || dr.source.addresses[0]}`;
  if (screen === 'dr-secondary') return 'Disaster Recovery Secondary is enabled';
  if (screen !== 'fenced') return 'Disaster Recovery';
  return dr?.fenced?.copy === true
    ? 'This cluster is a copy of a running primary'
    : 'This cluster was replaced as primary';
}

function RoleTags({ type }: { readonly type: ReplicationType }) {
  const { dr, performance, screen } = useCluster();
  const [mode, setId] =
    type === 'dr'
      ? [dr?.mode, dr?.cluster_id]
      : [performance?.mode, performance?.mode !== 'disabled' && performance?.cluster_id];
  if (mode === undefined || mode === 'disabled' || mode === 'unsupported') return null;
  return (
    <>
      {screen !== 'fenced' && <Tag tone="info">{mode}</Tag>}
      {setId && <Tag>set {setId.split('-')[0]}</Tag>}
    </>
  );
}
