/** The pages of a DR secondary, which need no login: what it is, and what key holders can do with it. */

import { useParams } from 'wouter';
import { useCluster } from '../../cluster/use-cluster.ts';
import { useOutageTitle } from '../../cluster/use-outage.ts';
import { ButtonLink } from '../../components/button.tsx';
import { Card, PageHeader, type Tab, Tabs, Tag, useOpenTab } from '../../components/page.tsx';
import { fetched } from '../../fetched.tsx';
import { useUnloadWarning } from '../../leaving/use-guard.ts';
import { copiedStore, holdsTheOnly, secretsStore } from '../../session/secrets.ts';
import { useStore } from '../../session/use-store.ts';
import { useVerdict, VerdictBanner } from '../dr/verdict.tsx';
import { SecondaryStatus } from '../replication/secondary-status.tsx';
import { PrimaryOutage } from './primary-outage.tsx';

/** Not what one comes for in the first minute. */
const OperationToken = fetched(() =>
  import('./operation-token.tsx').then((module) => ({ default: module.OperationToken })),
);
const Promote = fetched(() => import('./promote.tsx').then((module) => ({ default: module.Promote })));
const ManageSecondary = fetched(() =>
  import('./manage-secondary.tsx').then((module) => ({ default: module.ManageSecondary })),
);
const Stranded = fetched(() => import('./stranded.tsx').then((module) => ({ default: module.Stranded })));
const UpdatePrimary = fetched(() =>
  import('./update-primary.tsx').then((module) => ({ default: module.UpdatePrimary })),
);
const SecondaryRaft = fetched(() =>
  import('./raft.tsx').then((module) => ({ default: module.SecondaryRaft })),
);

const LostRekeyCard = fetched(() =>
  import('../dr/lost-rekey.tsx').then((module) => ({ default: module.LostRekeyCard })),
);

const TABS: readonly Tab[] = [
  { to: '/dr-secondary', label: 'Details' },
  { to: '/dr-secondary/operation-token', label: 'Operation Token' },
  { to: '/dr-secondary/promote', label: 'Promote' },
  { to: '/dr-secondary/update-primary', label: 'Update Primary' },
  { to: '/dr-secondary/manage', label: 'Manage' },
  { to: '/dr-secondary/stranded', label: 'Stranded writes' },
];
const RAFT_TAB: Tab = { to: '/dr-secondary/raft', label: 'Raft storage' };

export default function Secondary() {
  const { dr, seal } = useCluster();
  const tabs = seal?.storage === 'raft' ? [...TABS, RAFT_TAB] : TABS;
  const { tab } = useParams<{ readonly tab?: string }>();
  const part = useOpenTab(tabs);
  const outage = useOutageTitle();
  // Going from tab to tab keeps them, closing the browser does not.
  useUnloadWarning(holdsTheOnly(useStore(secretsStore), useStore(copiedStore)));
  if (dr === undefined) return null;
  return (
    <>
      <PageHeader
        title={outage ?? 'Disaster Recovery Secondary is enabled'}
        part={part}
        tags={
          <>
            <Tag tone="info">secondary</Tag>
            {dr.secondaryId !== '' && <Tag>{dr.secondaryId}</Tag>}
            <Tag>{dr.setId.split('-')[0]}</Tag>
          </>
        }
      >
        {tab === undefined &&
          outage === undefined &&
          dr.role !== 'replaced' &&
          dr.role !== 'idle' &&
          'This cluster keeps a copy of its primary and serves no clients.'}
      </PageHeader>
      {tab !== 'promote' && <PrimaryOutage />}
      {tab === undefined && <FirstWord />}
      <Tabs label="DR secondary" tabs={tabs} />
      {tab === undefined && <SecondaryStatus dr={dr} />}
      {tab === 'operation-token' && <OperationToken />}
      {tab === 'promote' && <Promote />}
      {tab === 'update-primary' && <LostRekeyCard />}
      {tab === 'update-primary' && <UpdatePrimary />}
      {tab === 'manage' && <ManageSecondary />}
      {tab === 'stranded' && <Stranded />}
      {tab === 'raft' && tabs.includes(RAFT_TAB) && <SecondaryRaft />}
      {tab !== undefined && !tabs.some((entry) => entry.to === `/dr-secondary/${tab}`) && (
        <Card title="There is no such page">Choose one of the tabs above.</Card>
      )}
    </>
  );
}

function FirstWord() {
  const { data, error } = useVerdict();
  return (
    <VerdictBanner verdict={error === undefined ? data : undefined}>
      <ButtonLink to="/dr">Readiness</ButtonLink>
    </VerdictBanner>
  );
}
