/** The pages of a DR secondary, which need no login: what it is, and what key holders can do with it. */

import { useParams } from 'wouter';
import { useCluster } from '../../cluster/use-cluster.ts';
import { Card } from '../../components/page.tsx';
import { lazyPage } from '../../lazy-page.tsx';
import { useUnloadWarning } from '../../leaving/use-guard.ts';
import { copiedStore, holdsOnlyCopy, secretsStore } from '../../session/secrets.ts';
import { useSecret, useStore } from '../../session/use-store.ts';
import { NotFound } from '../not-found.tsx';
import { Deployment } from '../overview/deployment.tsx';
import { ReplicationFrame } from '../replication/frame.tsx';
import { SecondaryStatus } from '../replication/secondary-status.tsx';
import { usePagesOf } from '../replication/use-pages-of.ts';
import type { SourceProps } from '../source/status.tsx';

/** Loaded lazily, because these are not needed at first. */
const OperationToken = lazyPage(() => import('./operation-token.tsx'));
const Promote = lazyPage(() => import('./promote.tsx'));
const ManageSecondary = lazyPage(() => import('./manage-secondary.tsx'));
const Stranded = lazyPage(() => import('./stranded.tsx'));
const UpdatePrimary = lazyPage(() => import('./update-primary.tsx'));
const WarmStandbyDetails = lazyPage<SourceProps>(() => import('../source/status.tsx'));

const LostRekeyCard = lazyPage(() =>
  import('../dr/lost-rekey.tsx').then((module) => ({ default: module.LostRekeyCard })),
);
const Authorise = lazyPage(() =>
  import('../dr/authorise.tsx').then((module) => ({ default: module.Authorise })),
);
const RaftNodes = lazyPage<{ readonly drToken?: string }>(() =>
  import('../raft/nodes.tsx').then((module) => ({ default: module.RaftNodes })),
);

export default function Secondary() {
  const { dr } = useCluster();
  const pages = usePagesOf()('dr');
  const { tab } = useParams<{ readonly tab?: string }>();
  // The secrets survive switching between the page's tabs, but not closing the browser.
  useUnloadWarning(holdsOnlyCopy(useStore(secretsStore), useStore(copiedStore)));
  if (dr === undefined) return null;
  if (tab !== undefined && !pages.some(({ to }) => to === `/dr-secondary/${tab}`)) return <NotFound />;
  return (
    <ReplicationFrame>
      {tab === undefined && (
        <Deployment>
          {dr.source ? <WarmStandbyDetails source={dr.source} /> : <SecondaryStatus dr={dr} />}
        </Deployment>
      )}
      {tab === 'operation-token' && <OperationToken />}
      {tab === 'promote' && <Promote />}
      {tab === 'update-primary' && <LostRekeyCard />}
      {tab === 'update-primary' && <UpdatePrimary />}
      {tab === 'manage' && <ManageSecondary />}
      {tab === 'stranded' && <Stranded />}
      {tab === 'raft' && <SecondaryRaft />}
    </ReplicationFrame>
  );
}

/** The Raft storage page. It needs a DR operation token. */
function SecondaryRaft() {
  const token = useSecret('operation-token');
  return (
    <>
      <Card title="DR operation token">
        <Authorise />
      </Card>
      {token && <RaftNodes drToken={token} />}
    </>
  );
}
