import { tokenRole } from '@holdfast/api/endpoints/auth-token';
import { call } from '../../api/call.ts';
import { ServerError } from '../../api/server-error.ts';
import { useDenialReason } from '../../api/use-denial-reason.ts';
import { ButtonLink } from '../../components/button.tsx';
import { TextField } from '../../components/field.tsx';
import { Card, PageHeader } from '../../components/page.tsx';
import { CheckedForm } from '../../forms/checked-form.tsx';
import { useEndpointForm } from '../../forms/use-endpoint-form.ts';
import { useDraft } from '../../leaving/use-draft.ts';
import { useGo } from '../../leaving/use-go.ts';
import { roleRoute } from '../../route-paths.ts';
import { ROLE_FIELDS, ROLE_LABELS, ROLE_MORE } from './role-fields.ts';

export default function CreateRole() {
  const go = useGo();
  const typed = useDraft('name', '');
  const name = typed.value.trim();
  const request = `auth/token/roles/${name}`;
  const whyNot = useDenialReason(name === '' ? [] : [request]);
  const form = useEndpointForm({
    endpoint: tokenRole,
    operation: 'update',
    fields: ROLE_FIELDS,
    values: { role_name: name },
  });
  return (
    <>
      <PageHeader
        title="Create role"
        crumbs={[
          { to: '/tokens', label: 'Tokens' },
          { to: '/tokens/roles', label: 'Roles' },
        ]}
      />
      <Card title="New role">
        <CheckedForm
          form={form}
          labels={ROLE_LABELS}
          more={ROLE_MORE}
          submit="Create role"
          why={name === '' ? 'Enter a name.' : whyNot(request, 'update')}
          before={async () => {
            if (await roleExists(name))
              throw new Error(`A role named "${name}" already exists. Open it to edit it.`);
          }}
          onDone={() => go(roleRoute(name))}
          cancel={<ButtonLink to="/tokens/roles">Cancel</ButtonLink>}
        >
          <TextField label="Name" value={typed.value} onChange={typed.set} />
        </CheckedForm>
      </Card>
    </>
  );
}

/** A write would change a role that is there already. */
async function roleExists(name: string): Promise<boolean> {
  try {
    await call(tokenRole, 'read', { role_name: name });
    return true;
  } catch (error) {
    if (error instanceof ServerError && (error.status === 404 || error.status === 403)) return false;
    throw error;
  }
}
