/** Replaces a replication page while the listener hides the replication status from clients without a token. It asks for one. */
import { useCluster } from '../../cluster/use-cluster.ts';
import { Notice, PageHeader } from '../../components/page.tsx';
import { Authorised } from './authorised.tsx';

export default function StatusLocked() {
  const { locked } = useCluster();
  return (
    <>
      <PageHeader title="A token is required">
        This listener shows the replication status only to a valid token, such as the on-call token.
      </PageHeader>
      <Authorised>
        {() =>
          locked?.isRefused && (
            <Notice tone="danger" live title="This cluster refuses the token." runbook="the-on-call-token">
              It has expired, was revoked, or does not belong to the root namespace of this cluster.
            </Notice>
          )
        }
      </Authorised>
    </>
  );
}
