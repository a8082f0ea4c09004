/** A new role of an SSH engine. */
import { sshRole } from '@holdfast/api/endpoints/ssh';
import { itemExists } from '../../api/item-exists.ts';
import { ButtonLink } from '../../components/button.tsx';
import { RadioCards, TextField } from '../../components/field.tsx';
import { Card } from '../../components/page.tsx';
import { EndpointForm } from '../../forms/endpoint-form.tsx';
import { bindField, useDraft } from '../../leaving/use-draft.ts';
import { useGo } from '../../leaving/use-go.ts';
import { sshRoleRoute, sshRoute } from '../../route-paths.ts';
import { useRouteParams } from '../../use-route-params.ts';
import { EngineHeader } from './headers.tsx';
import { roleForm } from './role-form.ts';

const TYPES = [
  {
    value: 'ca',
    label: 'Certificates',
    text: 'Hosts trust the CA and verify each login locally.',
  },
  {
    value: 'otp',
    label: 'One-time passwords',
    text: 'A helper on each host verifies every login with this server.',
  },
];

/** The initial values: short-lived user certificates that permit a terminal. */
const DEFAULTS = { allow_user_certificates: true, ttl: '30m', default_extensions: { 'permit-pty': '' } };

export default function CreateRole() {
  const { mount } = useRouteParams();
  const go = useGo();
  const typed = useDraft('role', { name: '', type: 'ca' });
  const { type } = typed.value;
  const role = typed.value.name.trim();
  return (
    <>
      <EngineHeader mount={mount} />
      <Card title="New role">
        <EndpointForm
          key={type}
          {...roleForm(type)}
          endpoint={sshRole}
          operation="update"
          initial={DEFAULTS}
          values={{ role, key_type: type }}
          options={{ mount }}
          submit="Create role"
          why={role === '' ? 'Enter a name.' : undefined}
          before={async () => {
            if (await itemExists(sshRole, { role }, { mount }))
              throw new Error(`A role named "${role}" already exists.`);
          }}
          onDone={() => go(sshRoleRoute(mount, role))}
          cancel={<ButtonLink to={sshRoute(mount)}>Cancel</ButtonLink>}
        >
          <RadioCards label="Credential type" {...bindField(typed, 'type')} options={TYPES} />
          <TextField
            label="Name"
            {...bindField(typed, 'name')}
            help="Letters, digits, “_”, “-”, “.” and “@”."
          />
        </EndpointForm>
      </Card>
    </>
  );
}
