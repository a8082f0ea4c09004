/**
 * A former primary whose successor was promoted, or a copy from a snapshot whose original serves: it answers nobody, so that
 * two sites never both write. Its pages need no login.
 */

import type { ComponentType } from 'react';
import { Link, useParams } from 'wouter';
import type { DrStatus } from '../../cluster/facts.ts';
import { useCluster, useThisCluster } from '../../cluster/use-cluster.ts';
import { ButtonLink } from '../../components/button.tsx';
import { Card } from '../../components/page.tsx';
import { UiLink } from '../../components/ui-link.tsx';
import { fetched } from '../../fetched.tsx';
import { useUnloadWarning } from '../../leaving/use-guard.ts';
import { copiedStore, holdsTheOnly, secretsStore } from '../../session/secrets.ts';
import { useSession, useStore } from '../../session/use-store.ts';
import { WorkflowLinks } from '../dr/verdict.tsx';
import { NotFound } from '../not-found.tsx';
import { ReplicationFrame } from './frame.tsx';
import { DemoteAction, DisablePrimaryAction } from './leave-primary.tsx';
import { StatusRows } from './status-rows.tsx';
import { successorWords } from './successor.tsx';

const OperationToken = fetched(() =>
  import('../secondary/operation-token.tsx').then((module) => ({ default: module.OperationToken })),
);

const TOKEN_PLACE = '/fenced/operation-token';

const PAGES: ReadonlyMap<string | undefined, ComponentType<Props>> = new Map([
  [undefined, Details],
  ['operation-token', () => <OperationToken />],
  ['manage', Manage],
  ['lost-writes', LostWrites],
]);

type Props = { readonly dr: DrStatus };

export default function Fenced() {
  const { dr } = useCluster();
  const Page = PAGES.get(useParams<{ readonly tab?: string }>().tab);
  useUnloadWarning(holdsTheOnly(useStore(secretsStore), useStore(copiedStore)));
  if (dr === undefined) return null;
  if (Page === undefined) return <NotFound />;
  return (
    <ReplicationFrame>
      <Page dr={dr} />
    </ReplicationFrame>
  );
}

function Manage() {
  const askToken = useSession().session === undefined;
  return (
    <Card title="Role of this cluster">
      <div className="actions-list">
        <DemoteAction askToken={askToken} />
        <DisablePrimaryAction askToken={askToken} />
      </div>
    </Card>
  );
}

function LostWrites({ dr }: Props) {
  const here = useThisCluster().label;
  const { there } = successorWords(dr);
  const address = dr.serving?.apiAddress ?? '';
  return (
    <Card title="Lost writes are listed after the rejoin">
      <p>
        {here} may have accepted writes that never reached {there}. The rejoin compares both clusters and
        keeps those as stranded writes. You can then review them and put them back on {there}.
      </p>
      <div className="form-actions">
        <WorkflowLinks without="failback" />
        {address !== '' && (
          <UiLink address={address} page="replication/dr/recovery">
            Lost writes on {there}
          </UiLink>
        )}
      </div>
    </Card>
  );
}

function Details({ dr }: Props) {
  const { session } = useSession();
  const here = useThisCluster().label;
  const { there } = successorWords(dr);
  const askToken = session === undefined;
  return (
    <>
      <Card
        title={
          dr.fenced?.isCopy === true ? `Rejoin ${here} to ${there}` : `Bring ${here} back as a secondary`
        }
      >
        <div className="form-actions">
          <WorkflowLinks />
          <ButtonLink to="/dr/history">What happened</ButtonLink>
        </div>
        <p className="help">A guided workflow does this in one step. Manually it takes four steps:</p>
        <ol className="numbered">
          <li>
            Key holders generate an <Link href={TOKEN_PLACE}>operation token</Link> here, with the unseal
            keys.
          </li>
          <li>Demote {here} with it. Its data is kept.</li>
          <li>On {there}, add a secondary. This generates an activation token for this cluster.</li>
          <li>Back on this cluster, enter both tokens under Update Primary.</li>
        </ol>
        <p>
          Only the differences are transferred. Writes that exist only on {here} are kept as stranded writes:
          you can review them and put them back on {there}.
        </p>
        <div className="actions-list">
          <DemoteAction askToken={askToken} />
        </div>
      </Card>
      <Card title="Replication set">
        <StatusRows dr={dr} />
      </Card>
      <Card title={`Or run ${here} as a separate cluster`}>
        <div className="actions-list">
          <DisablePrimaryAction askToken={askToken} />
        </div>
      </Card>
    </>
  );
}
