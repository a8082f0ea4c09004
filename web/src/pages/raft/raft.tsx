/** The Raft storage page for a logged-in user: the nodes, step-down and snapshots. */
import { sysLeader } from '@holdfast/api/endpoints/sys-status';
import { shellWord } from '@holdfast/api/shell-word';
import { useDenial } from '../../api/use-denial-reason.ts';
import { useRead } from '../../api/use-read.ts';
import { text } from '../../cluster/json-fields.ts';
import { useCluster } from '../../cluster/use-cluster.ts';
import { CommandBox } from '../../components/copy.tsx';
import { Card, Empty, PageHeader } from '../../components/page.tsx';
import { RaftNodes } from './nodes.tsx';
import { Snapshot } from './snapshot.tsx';
import { StepDown } from './step-down.tsx';

export default function Raft() {
  const whyNot = useDenial('sys/storage/raft/remove-peer', 'update');
  const isRaft = useCluster().seal?.storage === 'raft';
  return (
    <>
      <PageHeader title="Raft storage" actions={isRaft ? <StepDown /> : undefined}>
        The nodes of this cluster, and how many of them can fail.
      </PageHeader>
      {isRaft ? (
        <>
          <RaftNodes whyNotRemove={whyNot} />
          <AddNode />
        </>
      ) : (
        <Empty title="This cluster does not use Raft storage" />
      )}
      <Snapshot />
    </>
  );
}

/** How a node joins. The new node makes the request, so this cluster can only show the command. */
function AddNode() {
  const isAuto = useCluster().seal?.auto !== undefined;
  const leader = text(useRead(sysLeader).answer?.data['leader_address']) || location.origin;
  const ca = leader.startsWith('https:') ? '-leader-ca-cert=@ca.pem ' : '';
  return (
    <Card title="Add a node">
      <ol className="numbered">
        <li>
          Start a server with <code>storage "raft"</code>, a unique <code>node_id</code>, an empty data
          directory{isAuto && ' and the seal stanza of this cluster'}. Do not initialize it.
        </li>
        <li>
          Run the command below on it, or open its Web UI and select{' '}
          <strong>join the existing cluster</strong>.
        </li>
        <li>
          {isAuto ? 'It unseals itself.' : 'Unseal it with the unseal keys of this cluster.'} Autopilot makes
          it a voter once it is healthy and stable.
        </li>
      </ol>
      <CommandBox
        label="On the new node"
        command={`holdfast operator raft join ${ca}${shellWord(leader)}`}
        secret={false}
      />
    </Card>
  );
}
