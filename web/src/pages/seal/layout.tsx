/** The frame of the pages about the seal and the keys of this cluster. */
import type { ReactNode } from 'react';
import type { Seal } from '../../cluster/facts.ts';
import { keysPower } from '../../cluster/labels.ts';
import { useCluster } from '../../cluster/use-cluster.ts';
import { type Tab, TabbedHeader } from '../../components/page.tsx';

const TABS: readonly Tab[] = [
  { to: '/seal', label: 'Status' },
  {
    to: '/seal/encryption-key',
    label: 'Encryption key',
    needs: [{ path: 'sys/key-status' }, { path: 'sys/rotate' }],
  },
  { to: '/seal/rekey', label: 'Rekey' },
  { to: '/seal/migration', label: 'Migration' },
];

export function SealLayout({ children }: { readonly children: (seal: Seal) => ReactNode }) {
  const { seal } = useCluster();
  if (seal === undefined) return null;
  const { auto, threshold, shares } = seal;
  const needed = `${threshold} of ${shares}`;
  return (
    <>
      <TabbedHeader title="Seal" tabs={TABS}>
        {auto === undefined
          ? `This cluster has a Shamir seal: each start needs ${needed} unseal keys.`
          : `${auto.recovered ? 'This node was unsealed with recovery keys' : `This cluster unseals itself with its ${auto.type} seal`}. The threshold is ${needed} recovery keys. ${keysPower(auto.strict)}`}
      </TabbedHeader>
      {children(seal)}
    </>
  );
}
