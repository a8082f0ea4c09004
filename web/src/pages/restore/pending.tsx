/** The unseal page while the restore of another cluster's data waits for key shares, or runs. */
import type { RestoreProgress } from '@holdfast/api/conversion-status';
import { sysUnseal } from '@holdfast/api/endpoints/sys-seal';
import { sysStorageRaftConversion } from '@holdfast/api/endpoints/sys-storage-raft';
import { call, type Json } from '../../api/call.ts';
import { useCluster } from '../../cluster/use-cluster.ts';
import { refresh } from '../../cluster/watch.ts';
import { Card, PageHeader } from '../../components/page.tsx';
import { PastedToken } from '../../components/pasted-token.tsx';
import { ShareForm } from '../../components/share-form.tsx';
import { ConversionProgress, sentenceOf } from './progress.tsx';

export default function PendingRestore({ restore }: { readonly restore: RestoreProgress }) {
  const { seal } = useCluster();
  const unseal = async (body: Json): Promise<void> => {
    await call(sysUnseal, 'update', body, { token: null }).finally(refresh);
  };
  return (
    <div className="narrow">
      <PageHeader title="A restore is pending">
        The snapshot or backup of another cluster is replacing the data of this cluster, which serves no
        clients meanwhile. If the restore fails, the former data is served again.
      </PageHeader>
      {seal && restore.state === 'awaiting-keys' ? (
        <Card title="Enter a key">
          <p>{sentenceOf(restore)} Key holders enter them here or in their own browsers.</p>
          <ShareForm count={seal} submit={(key) => unseal({ key })} reset={() => unseal({ reset: true })} />
        </Card>
      ) : (
        <Card title="Progress">
          <ConversionProgress progress={restore} />
        </Card>
      )}
      {restore.state !== 'installing' && <Cancel />}
    </div>
  );
}

function Cancel() {
  return (
    <details className="more">
      <summary>Return to the former data</summary>
      <PastedToken
        label="Token of the former data"
        help="It needs delete on sys/storage/raft/conversion."
        missing="Enter a token."
        submit="Cancel the restore"
        secondary
        take={(token) => call(sysStorageRaftConversion, 'delete', {}, { token }).then(refresh)}
      />
    </details>
  );
}
