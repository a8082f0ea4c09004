/** The clusters of a performance replication set with their DR secondaries, and both kinds of link. */
import '../dr/dr.css';
import { sysReplicationTopology } from '@holdfast/api/endpoints/sys-replication-performance-operations';
import type { ReplicationCluster, ReplicationLink, ReplicationTopology } from '@holdfast/api/history';
import { useTypedRead } from '../../api/use-typed-read.ts';
import { CLUSTER_STATE_LABELS, type StatusLabel } from '../../cluster/labels.ts';
import { useUnknownSince } from '../../cluster/use-cluster.ts';
import { Card, ErrorNotice, Loading } from '../../components/page.tsx';
import { Site } from '../dr/site.tsx';
import { Witness } from '../dr/witness.tsx';
import { lagText } from './lag-text.ts';

export function ReplicationTopologyCard() {
  const { data, error, loading } = useTypedRead<ReplicationTopology>(
    sysReplicationTopology,
    {},
    { token: null, everyMs: 3_000 },
  );
  const since = useUnknownSince();
  return (
    <Card title={since === undefined ? 'Topology' : `Topology, as of ${since}`}>
      {loading && <Loading what="Querying the clusters" />}
      {data === undefined || (error !== undefined && since === undefined) ? (
        <ErrorNotice error={error} title="The topology cannot be read" />
      ) : (
        <Picture topology={data} />
      )}
    </Card>
  );
}

/** One row for each cluster that serves clients, with its DR secondaries beside it. Performance links join the rows. */
function Picture({ topology }: { readonly topology: ReplicationTopology }) {
  const { clusters, links } = topology;
  const linkTo = (at: number) => links.find(({ to }) => to === at);
  const rows = [...clusters.keys()].filter((at) => linkTo(at)?.kind !== 'dr');
  const own = clusters.findIndex(({ this_cluster }) => this_cluster);
  const ownRow = rows.includes(own) ? own : linkTo(own)?.from;
  // Without DR links there is space for the performance secondaries beside their primary.
  const beside = links.some(({ kind }) => kind === 'dr') ? 'dr' : 'performance';
  return (
    <ul className="regions">
      {rows.map((at) => {
        const link = linkTo(at);
        if (link?.kind === beside) return null;
        return (
          <li key={at} className={link && 'branch'}>
            {link && <Line link={link} />}
            <div className="topology">
              <Cluster cluster={clusters[at]} />
              <ul>
                {links
                  .filter(({ from, kind }) => from === at && kind === beside)
                  .map((out) => (
                    <li key={out.to}>
                      <Line link={out} />
                      <Cluster cluster={clusters[out.to]} />
                    </li>
                  ))}
              </ul>
              {at === ownRow && (
                <Witness
                  status={topology.auto_failover}
                  isAlone={!links.some(({ from, kind }) => from === at && kind === 'dr')}
                />
              )}
            </div>
          </li>
        );
      })}
    </ul>
  );
}

const KINDS: Readonly<Record<ReplicationLink['kind'], string>> = { performance: 'Performance', dr: 'DR' };

function Line({ link: { kind, connected, lag_seconds } }: { readonly link: ReplicationLink }) {
  const isKnown = useUnknownSince() === undefined && connected !== null;
  const lag = lagText(lag_seconds, connected === true);
  const [look, text] = !isKnown
    ? ['unknown', 'State unknown']
    : connected
      ? ['up', `Lag ${lag}`]
      : ['down', `Disconnected, lag ${lag}`];
  return (
    <p className={`site-line ${look}`}>
      <strong>{KINDS[kind]} link</strong>
      <span>{text}</span>
    </p>
  );
}

const ROLES: Readonly<Record<ReplicationCluster['performance_mode'], StatusLabel>> = {
  primary: { text: 'Performance primary', tone: 'success' },
  secondary: { text: 'Performance secondary', tone: 'info' },
  fenced: { text: 'Fenced primary', tone: 'danger' },
  disabled: { text: 'Not in the set', tone: 'neutral' },
};

function Cluster({ cluster }: { readonly cluster: ReplicationCluster | undefined }) {
  if (cluster === undefined) return null;
  const { state, dr_mode, performance_mode } = cluster;
  const role =
    state !== null && state !== 'serving' && state !== 'left'
      ? CLUSTER_STATE_LABELS[state]
      : dr_mode === 'secondary'
        ? CLUSTER_STATE_LABELS.standby
        : ROLES[performance_mode];
  return <Site cluster={cluster} role={role} />;
}
