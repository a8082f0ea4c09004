/** On the overview: this node would not unseal itself after a restart. */
import { sysSealBackendStatus } from '@holdfast/api/endpoints/sys-seal';
import { Link } from 'wouter';
import { useRead } from '../../api/use-read.ts';
import { useCluster } from '../../cluster/use-cluster.ts';
import { Notice } from '../../components/page.tsx';

export function SealNotice() {
  const recovered = useCluster().seal?.auto?.recovered === true;
  const { answer } = useRead(sysSealBackendStatus);
  if (!recovered && answer?.data['healthy'] !== false) return null;
  return (
    <Notice
      tone="warning"
      runbook="a-seal-is-failing"
      title={recovered ? 'This node was unsealed with recovery keys.' : 'A seal is failing.'}
    >
      <p>
        A restart may leave it sealed. <Link href="/seal">Check the key services</Link> first.
      </p>
    </Notice>
  );
}
