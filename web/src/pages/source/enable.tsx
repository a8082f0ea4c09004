/** Makes this cluster the warm standby of a Vault or OpenBao cluster. */
import { sysReplicationDrSourceEnable } from '@holdfast/api/endpoints/sys-replication-source';
import { useDenial } from '../../api/use-denial-reason.ts';
import { refresh, warningsStore } from '../../cluster/watch.ts';
import { Notice } from '../../components/page.tsx';
import { FormFields } from '../../forms/form-fields.tsx';
import { useEndpointForm } from '../../forms/use-endpoint-form.ts';
import { useGo } from '../../leaving/use-go.ts';
import { RoleButton } from '../replication/role-button.tsx';
import { pathsIn } from '../restore/report.tsx';
import { SOURCE_FIELDS, SOURCE_LAYOUT } from './fields.ts';

export function EnableWarmStandby() {
  const whyNot = useDenial(`sys/${sysReplicationDrSourceEnable.path}`, 'update', 'sudo');
  const go = useGo();
  const form = useEndpointForm({
    endpoint: sysReplicationDrSourceEnable,
    operation: 'update',
    fields: SOURCE_FIELDS,
    shape: (values): typeof values => ({ ...values, exclude: pathsIn(String(form.typed['exclude'])) }),
  });
  const { addresses, token, role_id } = form.typed;
  const missing =
    addresses && (token || role_id) ? undefined : 'Enter an address, and a token or an AppRole.';
  return (
    <>
      <Notice tone="danger" title="This will clear all data in this cluster!">
        <p>
          Its secrets, tokens and key shares are replaced by those of the source, whose Raft snapshots it
          pulls and converts. The current data is kept until the first conversion has succeeded.
        </p>
      </Notice>
      <FormFields
        form={form}
        {...SOURCE_LAYOUT}
        required={role_id ? ['addresses'] : ['addresses', 'token']}
      />
      <div className="form-actions">
        <RoleButton
          label="Enable warm standby"
          kind="primary"
          why={whyNot ?? missing}
          title={(here) => `Replace all data of ${here}?`}
          confirm="Enable warm standby"
          act={async () => {
            // The first warning repeats this dialog.
            warningsStore.set((await form.send()).warnings.slice(1));
            go('/dr/source');
            await refresh();
          }}
        >
          <p>
            It becomes the warm standby of {addresses}, and serves no clients until it is promoted. It cannot
            fence that source or fail back to it.
          </p>
          {/\bhttp:/i.test(String(addresses)) && (
            <Notice tone="warning" title="An address is plain HTTP: the credential can be intercepted." />
          )}
        </RoleButton>
      </div>
    </>
  );
}
