import { sysVersionHistory } from '@holdfast/api/endpoints/sys-status';
import type { ReactNode } from 'react';
import { Link } from 'wouter';
import { aclStore } from '../../api/acl-store.ts';
import { type Area, reaches } from '../../api/reach.ts';
import { useRead } from '../../api/use-read.ts';
import { stateLabel } from '../../cluster/labels.ts';
import { useCluster, useUnknownSince } from '../../cluster/use-cluster.ts';
import { newestVersion } from '../../cluster/version.ts';
import { ButtonLink } from '../../components/button.tsx';
import { Card, Loading, PageHeader, Rows } from '../../components/page.tsx';
import { numberText } from '../../components/time.ts';
import { lazyPage } from '../../lazy-page.tsx';
import { CLUSTER_ENTRIES, REPLICATION } from '../../navigation.ts';
import { useStore } from '../../session/use-store.ts';
import { useOffered } from '../../shell/use-offered.ts';
import { TaskCards } from '../tasks/task-cards.tsx';
import { useTasks } from '../tasks/use-tasks.ts';
import { Deployment } from './deployment.tsx';
import type { UserOverviewProps } from './of-user.tsx';
import { furthestBehindText } from './protection.ts';

/** Only some clusters and tokens have these cards. */
const SafetyCard = lazyPage(() =>
  import('../dr/safety.tsx').then((module) => ({ default: module.SafetyCard })),
);
const TopologyCard = lazyPage(() =>
  import('../dr/topology.tsx').then((module) => ({ default: module.TopologyCard })),
);
const ReplicationTopologyCard = lazyPage(() =>
  import('../performance/topology.tsx').then((module) => ({ default: module.ReplicationTopologyCard })),
);
const BackupSummary = lazyPage(() =>
  import('../backups/summary.tsx').then((module) => ({ default: module.BackupSummary })),
);
const UserOverview = lazyPage<UserOverviewProps>(() => import('./of-user.tsx'));
const Granted = lazyPage(() => import('./granted.tsx'));

/** The access that marks an operator: changes to the cluster as a whole. */
const OPERATING = ['replication/', 'storage/raft/', 'rekey', 'rotate', 'seal', 'step-down', 'audit/'].map(
  (path): Area => ({ path: `sys/${path}`, change: true }),
);

/** The landing page after login. */
export default function Overview() {
  const acl = useStore(aclStore);
  const isOffered = useOffered();
  if (acl === undefined) return <Loading what="Loading your policies" />;
  const seesCluster = CLUSTER_ENTRIES.some(isOffered);
  // Warnings about DR protection are shown only to operators, and to tokens that can do nothing but view the cluster.
  const isOperator = seesCluster && isOffered({ needs: OPERATING });
  if (isOperator)
    return (
      <ClusterOverview>
        {acl['root'] !== true && <Granted />}
        <TaskSection />
      </ClusterOverview>
    );
  return (
    <>
      <UserOverview instead={seesCluster && <ClusterOverview />}>
        {seesCluster && <ClusterCard />}
      </UserOverview>
      <TaskSection />
    </>
  );
}

/** What this cluster is and whether it is protected. */
function ClusterOverview({ children }: { readonly children?: ReactNode }) {
  const { dr, performance } = useCluster();
  const acl = useStore(aclStore);
  const may = (path: string): boolean => acl !== undefined && reaches(acl, { path, can: 'read' });
  const replicates = useOffered()(REPLICATION);
  const since = useUnknownSince();
  const isInSet = performance?.mode === 'primary' || performance?.mode === 'secondary';
  const details = (
    <>
      {replicates && dr?.mode === 'primary' && <SafetyCard />}
      <div className="grid even">
        {replicates && (
          <Card title="Protection">
            {since !== undefined && <p>Unknown since {since}.</p>}
            {dr?.mode === 'disabled' && (
              <p>A DR secondary keeps a copy that can take the place of this cluster.</p>
            )}
            {dr?.mode === 'primary' && since === undefined && (
              <Rows
                rows={[
                  { term: 'State', value: stateLabel(dr.state).text },
                  {
                    term: 'DR secondaries',
                    value: `${dr.protection?.connected ?? 0} of ${dr.known_secondaries.length} connected`,
                  },
                  { term: 'Last WAL entry', value: numberText(dr.last_wal) },
                  { term: 'Maximum lag', value: furthestBehindText(dr) },
                ]}
              />
            )}
            <div className="form-actions">
              <ButtonLink to={dr?.mode === 'primary' ? '/replication/dr' : '/replication'}>
                Replication
              </ButtonLink>
            </div>
          </Card>
        )}
        {may('sys/replication/dr/backup/status') && <BackupSummary />}
        <ClusterCard />
      </div>
      {replicates && (isInSet ? <ReplicationTopologyCard /> : dr?.mode === 'primary' && <TopologyCard />)}
      {children}
    </>
  );
  return (
    <>
      <PageHeader title="Overview" />
      {replicates ? <Deployment>{details}</Deployment> : details}
    </>
  );
}

function ClusterCard() {
  const { seal, dr } = useCluster();
  const history = useRead(sysVersionHistory, {}, { operation: 'list' });
  const version = dr?.build || newestVersion(history.answer?.data, seal?.version);
  if (seal === undefined) return null;
  return (
    <Card title="Cluster">
      <Rows
        rows={[
          { term: 'Name', value: seal.clusterName },
          version !== '' && { term: 'Holdfast version', value: version },
          { term: 'Vault API level', value: seal.version },
          { term: 'Storage', value: seal.storage },
          ...(seal.auto === undefined
            ? [{ term: 'Key shares', value: `${seal.threshold} of ${seal.shares} needed to unseal it` }]
            : [
                { term: 'Seal', value: <Link href="/seal">{seal.auto.type}</Link> },
                { term: 'Recovery keys', value: `${seal.threshold} of ${seal.shares} make a quorum` },
              ]),
        ]}
      />
    </Card>
  );
}

function TaskSection() {
  if (useTasks().length === 0) return null;
  return (
    <section className="stack" aria-labelledby="common-tasks">
      <h2 id="common-tasks">Common tasks</h2>
      <TaskCards />
    </section>
  );
}
