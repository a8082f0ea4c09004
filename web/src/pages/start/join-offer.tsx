import { Link } from 'wouter';
import { useCluster } from '../../cluster/use-cluster.ts';
import { Notice } from '../../components/page.tsx';

/** Offers to join a Raft cluster, since only its first node is initialized. Renders nothing with other storage. */
export function JoinOffer() {
  if (useCluster().seal?.storage !== 'raft') return null;
  return (
    <Notice title="Initialize only the first node of a Raft cluster">
      <p>
        On every other node, <Link href="/init/join">join the existing cluster</Link>.
      </p>
    </Notice>
  );
}
