import { useAwaited, useCluster } from '../../cluster/use-cluster.ts';
import { ButtonLink } from '../../components/button.tsx';
import { Empty, Notice } from '../../components/page.tsx';
import { enableAreas } from '../../replication-pages.ts';
import { type ReplicationType, TYPES } from './types.ts';

/** Why a type of replication has no status to show. */
export function NotEnabled({ type }: { readonly type: ReplicationType }) {
  const { redacted } = useCluster();
  const isAwaited = useAwaited() !== undefined;
  if (redacted) {
    return (
      <Notice tone="warning" title="The replication status is disabled on this listener.">
        Log in to the root namespace, or use the address of a listener that exposes it.
      </Notice>
    );
  }
  if (isAwaited)
    return <Empty title="The cluster is initializing replication">This may take some time.</Empty>;
  return (
    <Empty
      title={`${TYPES[type].title} replication is not enabled`}
      action={
        <ButtonLink to={`/replication/enable?type=${type}`} kind="primary" needs={enableAreas(type)}>
          Enable
        </ButtonLink>
      }
    >
      {TYPES[type].choice.text}
    </Empty>
  );
}
