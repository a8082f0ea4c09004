/** The Raft storage page for a logged-in user: the nodes, step-down and snapshots. */
import { useDenialReason } from '../../api/use-denial-reason.ts';
import { useCluster } from '../../cluster/use-cluster.ts';
import { Empty, PageHeader } from '../../components/page.tsx';
import { AddNode } from './add-node.tsx';
import { RaftNodes } from './nodes.tsx';
import { Snapshot } from './snapshot.tsx';
import { StepDown } from './step-down.tsx';

const REMOVE_PEER = 'sys/storage/raft/remove-peer';

export default function Raft() {
  const whyNot = useDenialReason([REMOVE_PEER]);
  const isRaft = useCluster().seal?.storage === 'raft';
  return (
    <>
      <PageHeader title="Raft storage" actions={isRaft ? <StepDown /> : undefined}>
        The nodes of this cluster, and how many of them can fail.
      </PageHeader>
      {isRaft ? (
        <>
          <RaftNodes whyNotRemove={whyNot(REMOVE_PEER, 'update')} />
          <AddNode />
        </>
      ) : (
        <Empty title="This cluster does not use Raft storage" />
      )}
      <Snapshot />
    </>
  );
}
