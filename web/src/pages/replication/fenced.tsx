/**
 * The pages of a fenced cluster: a former primary whose successor was promoted, or a snapshot copy whose original serves. It
 * serves no clients, to prevent a split brain. Its pages need no login.
 */

import type { ComponentType } from 'react';
import { useParams } from 'wouter';
import type { DrStatus } from '../../cluster/facts.ts';
import { shortLabel } from '../../cluster/names.ts';
import { useCluster, useThisCluster } from '../../cluster/use-cluster.ts';
import { ButtonLink } from '../../components/button.tsx';
import { Card } from '../../components/page.tsx';
import { clockText } from '../../components/time.ts';
import { UiLink } from '../../components/ui-link.tsx';
import { lazyPage } from '../../lazy-page.tsx';
import { useUnloadWarning } from '../../leaving/use-guard.ts';
import { copiedStore, holdsOnlyCopy, secretsStore } from '../../session/secrets.ts';
import { useSession, useStore } from '../../session/use-store.ts';
import { NotFound } from '../not-found.tsx';
import { Deployment } from '../overview/deployment.tsx';
import { ReplicationFrame } from './frame.tsx';
import { DemoteAction, DisablePrimaryAction } from './leave-primary.tsx';
import { StatusRows } from './status-rows.tsx';

const OperationToken = lazyPage(() => import('../secondary/operation-token.tsx'));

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
  useUnloadWarning(holdsOnlyCopy(useStore(secretsStore), useStore(copiedStore)));
  if (dr === undefined) return null;
  if (Page === undefined) return <NotFound />;
  return (
    <ReplicationFrame>
      <Page dr={dr} />
    </ReplicationFrame>
  );
}

function Manage({ dr }: Props) {
  const askToken = useSession().session === undefined;
  return (
    <Card title="Role of this cluster">
      <p className="help">
        {dr.fenced?.copy
          ? 'To rehearse on this copy, disable replication. Demote it only to make it a DR secondary of the original.'
          : 'Rejoin does all of this in one step. To rejoin manually, demote this cluster, add a secondary on the primary, and enter its activation token here under Update Primary.'}
      </p>
      <div className="actions-list">
        <DemoteAction askToken={askToken} />
        <DisablePrimaryAction askToken={askToken} />
      </div>
    </Card>
  );
}

function LostWrites({ dr }: Props) {
  const here = useThisCluster().label;
  const there = shortLabel(dr.serving, 'the primary');
  const address = dr.serving?.api_address ?? '';
  if (dr.fenced?.copy)
    return (
      <Card title="No writes are lost">
        <p>
          {here} is a restored copy. Its writes are not meant for {there}.
        </p>
      </Card>
    );
  return (
    <Card title="Lost writes are listed after the rejoin">
      <p>
        {here} may have accepted writes that never reached {there}. The rejoin compares both clusters and
        keeps those as stranded writes. You can then review them and put them back on {there}.
      </p>
      <div className="form-actions">
        <ButtonLink to="/dr/follow" kind="primary">
          Rejoin {there}
        </ButtonLink>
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
  const { fenced } = dr;
  const epoch = fenced?.epoch && !fenced.copy ? ` (epoch ${fenced.epoch.counter})` : '';
  const value = fenced && `At ${clockText(fenced.time)}. Reason: ${fenced.reason}${epoch}.`;
  return (
    <Deployment>
      <Card title="Replication set">
        <StatusRows dr={dr} more={[{ term: 'Fenced', value }]} />
      </Card>
    </Deployment>
  );
}
