/** Seals the node that serves this page. The API seals one node at a time, so the others are linked. */
import { sysSeal } from '@holdfast/api/endpoints/sys-seal';
import { sysHaStatus } from '@holdfast/api/endpoints/sys-status';
import { call } from '../../api/call.ts';
import { useDenial } from '../../api/use-denial-reason.ts';
import { useRead } from '../../api/use-read.ts';
import type { Seal } from '../../cluster/facts.ts';
import { list, object, text } from '../../cluster/json-fields.ts';
import { keyName } from '../../cluster/labels.ts';
import { useCluster } from '../../cluster/use-cluster.ts';
import { refresh } from '../../cluster/watch.ts';
import { ItemTable } from '../../components/item-table.tsx';
import { Card } from '../../components/page.tsx';
import { countedText } from '../../components/time.ts';
import { RoleButton } from '../replication/role-button.tsx';

export function SealNode({ seal }: { readonly seal: Seal }) {
  const whyNot = useDenial('sys/seal', 'update', 'sudo');
  const isStandby = useCluster().health?.standby === true;
  const nodes = list(useRead(sysHaStatus).answer?.data['nodes']).map((node) => object(node) ?? {});
  const keys = countedText(seal.threshold, keyName(seal));
  return (
    <Card title="Emergency seal">
      <p>
        A sealed node discards its keys from memory and serves nothing until it is unsealed. Seal it when you
        suspect an intrusion.{' '}
        {nodes.length > 1 && 'To seal the cluster, seal every node, the active one last.'}
      </p>
      {nodes.length > 1 && (
        <ItemTable label="Nodes to seal" items={nodes}>
          {(node) => {
            const address = text(node['api_address']);
            return {
              key: address,
              Node: /^https?:\/\//.test(address) ? <a href={`${address}/ui/seal`}>{address}</a> : address,
              Role: node['active_node'] === true ? 'Active node' : 'Standby node',
            };
          }}
        </ItemTable>
      )}
      <div className="form-actions">
        <RoleButton
          label="Seal this node"
          why={whyNot}
          title={(here) => `Seal this node of ${here}?`}
          confirm="Seal"
          act={async () => {
            await call(sysSeal, 'update');
            await refresh();
          }}
        >
          <p>
            {isStandby
              ? 'This standby node can no longer take over or forward requests. The active node keeps serving.'
              : 'This node stops serving. Unless an unsealed standby node takes over, applications lose access to their secrets, and replication stops.'}{' '}
            You are logged out.
          </p>
          <p>
            <strong>
              Unsealing needs {keys}
              {seal.auto !== undefined && ', or a restart while the key service works'}.
            </strong>
          </p>
        </RoleButton>
      </div>
    </Card>
  );
}
