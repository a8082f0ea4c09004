/** The seal of this cluster, the health of its key services, and the command that seals a node. */
import { Card, Rows, Tag } from '../../components/page.tsx';
import { SealHealth } from './health.tsx';
import { SealLayout } from './layout.tsx';
import { SealNode } from './seal-node.tsx';

export default function SealPage() {
  return (
    <SealLayout>
      {(seal) => (
        <>
          <Card title="This node">
            <Rows
              rows={[
                { term: 'State', value: <Tag tone="success">Unsealed</Tag> },
                { term: 'Seal type', value: seal.auto?.type ?? 'shamir' },
                { term: seal.auto === undefined ? 'Unseal keys' : 'Recovery keys', value: seal.shares },
                { term: 'Threshold', value: seal.threshold },
                { term: 'Storage', value: seal.storage },
              ]}
            />
          </Card>
          {seal.auto !== undefined && <SealHealth />}
          <SealNode seal={seal} />
        </>
      )}
    </SealLayout>
  );
}
