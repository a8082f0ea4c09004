/** One token role: read, change, delete. */

import { tokenRole } from '@holdfast/api/endpoints/auth-token';
import { useState } from 'react';
import { call, type Json } from '../../api/call.ts';
import { useWhyNotMay } from '../../api/use-may.ts';
import { useRead } from '../../api/use-read.ts';
import { ButtonLink } from '../../components/button.tsx';
import { CommandBox } from '../../components/copy.tsx';
import { DeleteAction } from '../../components/delete-action.tsx';
import { namespaceFlag } from '../../components/namespace-flag.ts';
import { Card, ErrorNotice, Loading, Notice, PageHeader } from '../../components/page.tsx';
import { shellWord } from '../../components/shell-word.ts';
import { EndpointForm } from '../../forms/endpoint-form.tsx';
import { useGo } from '../../leaving/use-go.ts';
import { useSettled } from '../../leaving/use-settled.ts';
import { namespaceStore } from '../../session/namespace.ts';
import { usePlace } from '../../use-place.ts';
import { ROLE_FIELDS, ROLE_LABELS, ROLE_MORE } from './role-fields.ts';

export default function Role() {
  const { name } = usePlace();
  const { answer, error, loading, again } = useRead(tokenRole, { role_name: name });
  const settled = useSettled(answer);
  const [saved, setSaved] = useState(false);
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
      {saved && <Notice tone="success" live title="Saved. It applies to tokens created from now on." />}
      {settled !== undefined && (
        <Change
          key={JSON.stringify(settled.data)}
          name={name}
          data={settled.data}
          onDone={() => {
            setSaved(true);
            again();
          }}
        />
      )}
    </>
  );
}

function Change({
  name,
  data,
  onDone,
}: {
  readonly name: string;
  readonly data: Json;
  readonly onDone: () => void;
}) {
  const go = useGo();
  const request = `auth/token/roles/${name}`;
  const whyNot = useWhyNotMay([request]);
  return (
    <>
      <Card title="Rules">
        <EndpointForm
          endpoint={tokenRole}
          operation="update"
          fields={ROLE_FIELDS}
          initial={data}
          values={{ role_name: name }}
          labels={ROLE_LABELS}
          more={ROLE_MORE}
          submit="Save"
          why={whyNot(request, 'update')}
          onDone={onDone}
          cancel={<ButtonLink to="/tokens/roles">Back to the roles</ButtonLink>}
        />
      </Card>
      <Card title="Usage">
        <CommandBox
          label="Create a token with this role"
          command={`holdfast token create ${namespaceFlag(namespaceStore.get())}-role=${shellWord(name)}`}
        />
      </Card>
      <Card title="Role actions">
        <div className="actions-list">
          <DeleteAction
            what="role"
            name={name}
            text="Its tokens stay valid, but cannot be renewed."
            why={whyNot(request, 'delete')}
            act={async () => {
              await call(tokenRole, 'delete', { role_name: name });
              go('/tokens/roles');
            }}
          >
            No more tokens can be created with <strong>{name}</strong>.
          </DeleteAction>
        </div>
      </Card>
    </>
  );
}
