/** The Raft storage page of a DR secondary. It needs a DR operation token. */
import { Card } from '../../components/page.tsx';
import { useSecret } from '../../session/use-store.ts';
import { Authorise } from '../dr/authorise.tsx';
import { RaftNodes } from '../raft/nodes.tsx';

export default function SecondaryRaft() {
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
