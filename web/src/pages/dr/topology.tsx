/** The replication set as a picture: the primary, a line to each other cluster, and their nodes. */
import './dr.css';
import { sysReplicationDrTopology } from '@holdfast/api/endpoints/sys-replication-history';
import type { Topology, TopologyCluster } from '@holdfast/api/history';
import { Link, useLocation } from 'wouter';
import { useTypedRead } from '../../api/use-typed-read.ts';
import { CLUSTER_STATE_LABELS } from '../../cluster/labels.ts';
import { useCluster, useUnknownSince } from '../../cluster/use-cluster.ts';
import { Ago } from '../../components/ago.tsx';
import { Card, ErrorNotice, Loading } from '../../components/page.tsx';
import { countedText, durationText } from '../../components/time.ts';
import { UiLink } from '../../components/ui-link.tsx';
import { Site } from './site.tsx';
import { Witness } from './witness.tsx';

/** The operations that the picture links to. Each link opens the UI of the cluster on which the operation runs. */
const OPERATIONS = {
  switchover: { page: 'dr/switchover', label: 'Switch over' },
  follow: { page: 'dr/follow', label: 'Rejoin' },
};

export function TopologyCard() {
  const [path] = useLocation();
  const { data, error, loading } = useTypedRead<Topology>(
    sysReplicationDrTopology,
    {},
    { token: null, everyMs: 3_000 },
  );
  const since = useUnknownSince();
  const first = data?.clusters.find(({ primary }) => primary) ?? data?.clusters[0];
  // Sort the secondary of the automatic failover last, because the line from the witness ends at the bottom cluster.
  const rankOf = ({ this_cluster, cluster_name }: TopologyCluster): number =>
    data?.auto_failover
      ? Number(first?.this_cluster ? cluster_name === data.auto_failover.secondary : this_cluster)
      : 0;
  return (
    <Card
      title={since === undefined ? 'Topology' : `Topology, as of ${since}`}
      actions={path !== '/dr' && <Link href="/dr">Readiness checks</Link>}
    >
      {loading && <Loading what="Querying the clusters" />}
      {first === undefined || (error !== undefined && since === undefined) ? (
        <ErrorNotice error={error} title="The topology cannot be read" />
      ) : (
        <div className="topology">
          <DrSite cluster={first} />
          <ul>
            {data?.clusters
              .filter((cluster) => cluster !== first)
              .toSorted((one, other) => rankOf(one) - rankOf(other))
              .map((cluster) => (
                <li key={cluster.api_address + cluster.cluster_name}>
                  <Line cluster={cluster} />
                  <DrSite cluster={cluster} />
                </li>
              ))}
          </ul>
          <Witness status={data?.auto_failover} isAlone={data?.clusters.length === 1} />
        </div>
      )}
    </Card>
  );
}

function Line({
  cluster: { connected, lag_records, lag_seconds, equality_proved },
}: {
  readonly cluster: TopologyCluster;
}) {
  const since = useUnknownSince();
  const uncounted = useCluster().dr?.source ? 'Pulls snapshots' : 'Lag unknown';
  const behind =
    lag_records === null ? uncounted : `${countedText(lag_records, 'WAL entry', 'WAL entries')} behind`;
  const [lineClass, text] =
    since !== undefined
      ? ['unknown', 'Lag unknown']
      : connected === null
        ? ['unknown', 'Link state unknown']
        : connected
          ? ['up', behind]
          : ['down', 'No link'];
  return (
    <p className={`site-line ${lineClass}`}>
      <strong>
        {text}
        {since === undefined &&
          (lag_seconds ?? 0) >= 2 &&
          `, lag ${connected ? '' : 'up to '}${durationText(lag_seconds ?? 0)}`}
      </strong>
      <span className="help">
        {equality_proved !== null && (
          <>
            Checksums matched <Ago time={equality_proved} />
          </>
        )}
      </span>
    </p>
  );
}

function DrSite({ cluster }: { readonly cluster: TopologyCluster }) {
  const act = cluster.connected
    ? OPERATIONS.switchover
    : cluster.state === 'replaced'
      ? OPERATIONS.follow
      : undefined;
  const action = act !== undefined && !cluster.this_cluster && cluster.api_address !== '' && (
    <UiLink address={cluster.api_address} page={act.page}>
      {act.label}
    </UiLink>
  );
  return <Site cluster={cluster} role={CLUSTER_STATE_LABELS[cluster.state]} action={action} />;
}
