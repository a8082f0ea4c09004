import { tokenRole } from '@holdfast/api/endpoints/auth-token';
import { itemExists } from '../../api/item-exists.ts';
import { useDenial } from '../../api/use-denial-reason.ts';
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
  const whyNot = useDenial(name === '' ? undefined : `auth/token/roles/${name}`, 'update');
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
          why={name === '' ? 'Enter a name.' : whyNot}
          before={async () => {
            if (await itemExists(tokenRole, { role_name: name }))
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
