import { sysReplicationDrSecondaryDisable } from '@holdfast/api/endpoints/sys-replication';
import { type CallOptions, call } from '../../api/call.ts';
import { useCluster, useWhyNot } from '../../cluster/use-cluster.ts';
import { ActionRow } from '../../components/action-row.tsx';
import { awaitDisabled, RoleButton } from './role-button.tsx';

/** Stops the initial sync. Until that completes, the cluster keeps its own data, and its tokens are valid. */
export function StopBootstrapping({ options }: { readonly options?: CallOptions }) {
  const { dr } = useCluster();
  const whyNot = useWhyNot('disable-secondary');
  return (
    <ActionRow
      title="Disable Replication"
      text="Cancels the conversion to a secondary. This cluster keeps its current data and role."
    >
      <RoleButton
        label="Disable replication"
        why={whyNot}
        title={(name) => `Keep ${name} as it is?`}
        confirm="Disable replication"
        act={async () => {
          awaitDisabled(await call(sysReplicationDrSecondaryDisable, 'update', {}, options));
        }}
      >
        <p>
          {dr?.source
            ? 'The data fetched so far is discarded.'
            : 'The data fetched from the primary so far is discarded. The activation token cannot be reused.'}
        </p>
      </RoleButton>
    </ActionRow>
  );
}
