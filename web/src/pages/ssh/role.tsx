/** One role of an SSH engine: change and delete. */

import { sshRole } from '@holdfast/api/endpoints/ssh';
import { call } from '../../api/call.ts';
import { useDenialReason } from '../../api/use-denial-reason.ts';
import { ActionsCard } from '../../components/action-row.tsx';
import { DeleteAction } from '../../components/delete-action.tsx';
import { sshRoute } from '../../route-paths.ts';
import { useRouteParams } from '../../use-route-params.ts';
import { SettingsCard } from '../secrets/settings-card.tsx';
import { RoleHeader } from './headers.tsx';
import { roleForm } from './role-form.ts';

export default function Role() {
  const { mount, name: role } = useRouteParams();
  const path = `${mount}roles/${role}`;
  const whyNot = useDenialReason([path]);
  return (
    <>
      <RoleHeader mount={mount} name={role} />
      <SettingsCard
        key={path}
        title="Settings"
        endpoint={sshRole}
        values={{ role }}
        options={{ mount }}
        why={whyNot(path, 'update')}
        form={(settings) => ({
          ...roleForm(settings['key_type']),
          initial: settings,
          values: { role, key_type: settings['key_type'] },
        })}
      />
      <ActionsCard title="Role actions">
        <DeleteAction
          what="role"
          name={role}
          text="The role issues no more credentials."
          why={whyNot(path, 'delete')}
          act={() => call(sshRole, 'delete', { role }, { mount })}
          leavesTo={sshRoute(mount)}
        >
          Its certificates and passwords stay valid until they expire.
        </DeleteAction>
      </ActionsCard>
    </>
  );
}
