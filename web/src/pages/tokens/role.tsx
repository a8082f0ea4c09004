/** One token role: read, change, delete. */

import { tokenRole } from '@holdfast/api/endpoints/auth-token';
import { shellWord } from '@holdfast/api/shell-word';
import { call, type Json } from '../../api/call.ts';
import { useDenialReason } from '../../api/use-denial-reason.ts';
import { useRead } from '../../api/use-read.ts';
import { ActionsCard } from '../../components/action-row.tsx';
import { CommandBox } from '../../components/copy.tsx';
import { DeleteAction } from '../../components/delete-action.tsx';
import { namespaceFlag } from '../../components/namespace-flag.ts';
import { Card, ErrorNotice, Loading, PageHeader } from '../../components/page.tsx';
import { EndpointCard } from '../../forms/summary-card.tsx';
import { namespaceStore } from '../../session/namespace.ts';
import { useRouteParams } from '../../use-route-params.ts';
import { ROLE_FIELDS, ROLE_LABELS, ROLE_MORE } from './role-fields.ts';

export default function Role() {
  const { name } = useRouteParams();
  const { answer, error, loading, again } = useRead(tokenRole, { role_name: name });
  return (
    <>
      <PageHeader
        title={name}
        crumbs={[
          { to: '/tokens', label: 'Tokens' },
          { to: '/tokens/roles', label: 'Roles' },
        ]}
      />
      <ErrorNotice error={error} title="This role cannot be shown" />
      {loading && <Loading what="Loading the role" />}
      {answer !== undefined && <RoleDetails name={name} data={answer.data} onSaved={again} />}
    </>
  );
}

function RoleDetails({
  name,
  data,
  onSaved,
}: {
  readonly name: string;
  readonly data: Json;
  readonly onSaved: () => void;
}) {
  const request = `auth/token/roles/${name}`;
  const whyNot = useDenialReason([request]);
  return (
    <>
      <Card title="Usage">
        <CommandBox
          label="Create a token with this role"
          command={`holdfast token create ${namespaceFlag(namespaceStore.get())}-role=${shellWord(name)}`}
        />
      </Card>
      <EndpointCard
        endpoint={tokenRole}
        data={data}
        fields={ROLE_FIELDS}
        labels={ROLE_LABELS}
        why={whyNot(request, 'update')}
        savedText="Saved. It applies to tokens created from now on."
        onSaved={onSaved}
        form={() => ({ values: { role_name: name }, more: ROLE_MORE })}
      />
      <ActionsCard title="Role actions">
        <DeleteAction
          what="role"
          name={name}
          text="Its tokens stay valid, but cannot be renewed."
          why={whyNot(request, 'delete')}
          act={() => call(tokenRole, 'delete', { role_name: name })}
          leavesTo="/tokens/roles"
        >
          No more tokens can be created with <strong>{name}</strong>.
        </DeleteAction>
      </ActionsCard>
    </>
  );
}
