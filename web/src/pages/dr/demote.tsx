/** Stops a former primary that still serves in a split brain. It needs no link to the other site, and leads on to the rejoin. */
import { Redirect } from 'wouter';
import { clusterLabel } from '../../cluster/names.ts';
import { useShownSummary } from '../../cluster/summary-store.ts';
import { useCluster, useThisCluster } from '../../cluster/use-cluster.ts';
import { Card, Loading, Notice } from '../../components/page.tsx';
import { StepLink, UiLink } from '../../components/ui-link.tsx';
import { useSession } from '../../session/use-store.ts';
import { ReplicationFrame } from '../replication/frame.tsx';
import { DemoteAction, useSuccessor } from '../replication/leave-primary.tsx';
import { NotEnabled } from '../replication/not-enabled.tsx';

export default function Demote() {
  const mode = useCluster().dr?.mode;
  const here = useThisCluster().label;
  const askToken = useSession().session === undefined;
  if (mode === 'secondary') return <Redirect to="/dr/follow" replace />;
  return (
    <ReplicationFrame title={`Stop ${here} as primary`}>
      {mode === 'primary' ? (
        <Card title="Which cluster serves instead?">
          <Successor here={here} />
          <div className="actions-list">
            <DemoteAction label={`Stop ${here}`} askToken={askToken} />
          </div>
        </Card>
      ) : (
        <NotEnabled type="dr" />
      )}
    </ReplicationFrame>
  );
}

function Successor({ here }: { readonly here: string }) {
  const summary = useShownSummary();
  const successor = useSuccessor();
  if (summary === undefined) return <Loading what="Querying the other clusters" />;
  if (successor !== undefined)
    return (
      <Notice title={`${clusterLabel(successor)} is the current primary.`} runbook="two-clusters-are-primary">
        <p>
          Clients must use <UiLink address={successor.api_address} />. {here} keeps all its writes, and you
          rejoin it next.
        </p>
      </Notice>
    );
  const page = summary.problems[0]?.next.page;
  if (page?.path === 'dr/demote' && page.address !== '')
    return (
      <Notice tone="danger" title={`${here} is the current primary. Stop the other cluster instead.`}>
        <StepLink page={page} />
      </Notice>
    );
  return (
    <Notice tone="danger" title="No other cluster is known to serve." runbook="two-clusters-are-primary">
      <p>
        If none does, clients get no secrets once {here} is stopped. Check on the other site first that it was
        promoted.
      </p>
    </Notice>
  );
}
