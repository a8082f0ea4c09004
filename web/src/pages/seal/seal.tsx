/** The seal of this cluster: the health of its key services, and the replacement of its key shares. */
import { useCluster } from '../../cluster/use-cluster.ts';
import { keysPower } from '../../cluster/words.ts';
import { PageHeader } from '../../components/page.tsx';
import { SealHealth } from './health.tsx';
import { Rekey } from './rekey.tsx';

export default function SealPage() {
  const { seal } = useCluster();
  if (seal === undefined) return null;
  const { auto, threshold, shares } = seal;
  const needed = `${threshold} of ${shares}`;
  return (
    <>
      <PageHeader title="Seal">
        {auto === undefined
          ? `This cluster has a Shamir seal: each start needs ${needed} unseal keys.`
          : `${auto.recovered ? 'This node was unsealed with recovery keys' : `This cluster unseals itself with its ${auto.type} seal`}. The threshold is ${needed} recovery keys. ${keysPower(auto.strict)}`}
      </PageHeader>
      {auto !== undefined && <SealHealth />}
      <Rekey seal={seal} />
    </>
  );
}
