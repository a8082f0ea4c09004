/** The frame of every page of the Replication area, in every role: the state of this cluster, then the navigation. */
import './frame.css';
import type { ReactNode } from 'react';
import { useLocation } from 'wouter';
import { HOME } from '../../cluster/screen.ts';
import { useCluster } from '../../cluster/use-cluster.ts';
import { useOutageTitle } from '../../cluster/use-outage.ts';
import type { Cluster } from '../../cluster/watch.ts';
import { PageHeader, Tag } from '../../components/page.tsx';
import { fetched } from '../../fetched.tsx';
import { PrimaryOutage } from '../secondary/primary-outage.tsx';
import { AreaNavigation, TypeSwitch } from './area-navigation.tsx';
import { pageAt } from './area-pages.ts';
import { Successor } from './successor.tsx';
import type { ReplicationType } from './types.ts';

const Deployment = fetched(() => import('../overview/deployment.tsx'));

export function ReplicationFrame({
  type = 'dr',
  title,
  quiet = false,
  children,
}: {
  readonly type?: ReplicationType;
  /** Of an operation that takes over the page; the state of the cluster when absent. */
  readonly title?: string;
  /** The page itself says what became of the primary. */
  readonly quiet?: boolean;
  readonly children: ReactNode;
}) {
  const cluster = useCluster();
  const [path] = useLocation();
  const outage = useOutageTitle();
  const page = pageAt(path, type);
  const isInSidebar = cluster.screen === 'dr-secondary' || cluster.screen === 'fenced';
  const state = type === 'dr' ? (outage ?? drTitle(cluster)) : 'Performance Replication';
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
        <div className="area-page">
          {isInSidebar && path === HOME[cluster.screen] && <Deployment />}
          {type === 'dr' && !quiet && (
            <>
              <PrimaryOutage />
              <Successor />
            </>
          )}
          {children}
        </div>
      </div>
    </>
  );
}

function drTitle({ screen, dr }: Cluster): string {
  if (dr?.source) return `Warm standby of ${dr.source.cluster_name || dr.source.addresses[0]}`;
  if (screen === 'dr-secondary') return 'Disaster Recovery Secondary is enabled';
  if (screen !== 'fenced') return 'Disaster Recovery';
  return dr?.fenced?.isCopy === true
    ? 'This cluster is a copy of a running primary'
    : 'This cluster was replaced as primary';
}

function RoleTags({ type }: { readonly type: ReplicationType }) {
  const { dr, performance } = useCluster();
  if (type === 'performance') {
    if (performance === undefined || performance.mode === 'disabled') return null;
    return <Tags mode={performance.mode} setId={performance.cluster_id} />;
  }
  if (dr === undefined || dr.mode === 'disabled' || dr.mode === 'unsupported') return null;
  return <Tags mode={dr.role === 'fenced' ? dr.role : dr.mode} setId={dr.setId} />;
}

function Tags({ mode, setId }: { readonly mode: string; readonly setId: string }) {
  return (
    <>
      <Tag tone={mode === 'fenced' ? 'danger' : 'info'}>{mode}</Tag>
      {setId !== '' && <Tag>set {setId.split('-')[0]}</Tag>}
    </>
  );
}
