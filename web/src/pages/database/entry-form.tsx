/** The form of a connection, a role or a static role. */
import { databaseConnection } from '@holdfast/api/endpoints/database';
import { useEffect, useRef } from 'react';
import { useRead } from '../../api/use-read.ts';
import { Button } from '../../components/button.tsx';
import { CheckedForm } from '../../forms/checked-form.tsx';
import { type EndpointFormState, useEndpointForm } from '../../forms/use-endpoint-form.ts';
import type { EntryFormProps } from '../accounts/engine.ts';
import { familyOf } from './families.ts';
import { CONNECTIONS, type Kind } from './kinds.ts';
import { CREDENTIAL_FIELDS, flattened, groupsOf, LABELS, readOnlyStatements, requestOf } from './layout.ts';
import { useAllowance } from './use-allowance.tsx';

/** The server says which of them a database can do without. */
const USUAL = ['plugin_name', 'connection_url', 'host', 'port', 'username', 'db_name', 'creation_statements'];

export function EntryForm({
  mount,
  name,
  kind,
  data,
  isNew = false,
  ...rest
}: EntryFormProps<Kind> & { readonly isNew?: boolean }) {
  const fields = { ...kind.item.fields, ...(kind !== CONNECTIONS && CREDENTIAL_FIELDS) };
  const { plugin_name } = fields;
  if (plugin_name !== undefined)
    fields['plugin_name'] = { ...plugin_name, default: 'postgresql-database-plugin' };
  const form: EndpointFormState = useEndpointForm({
    endpoint: { ...kind.item, fields },
    operation: 'update',
    initial: flattened(data),
    values: { name },
    options: { mount },
    shape: (values) => requestOf(kind, form.typed, values),
  });
  const chosen = String(form.typed['db_name'] ?? '');
  const connection = useRead(databaseConnection, { name: chosen }, { mount, when: chosen !== '' }).answer
    ?.data;
  const example = connection && readOnlyStatements(connection);
  const proposed = useRef(data['creation_statements']);
  // biome-ignore lint/correctness/useExhaustiveDependencies: unedited statements follow the connection, not the typing
  useEffect(() => {
    if (!isNew || kind.tab !== 'roles' || example === undefined) return;
    if (form.typed['creation_statements'] === proposed.current) form.type('creation_statements', example);
    proposed.current = example;
  }, [example]);
  const allowance = useAllowance(form, { mount, name }, isNew ? connection : undefined);
  const groups = groupsOf(kind, form.typed);
  const isNewConnection = kind === CONNECTIONS && data['plugin_name'] === undefined;
  return (
    <CheckedForm
      {...rest}
      form={{ ...form, send: allowance.send }}
      groups={groups}
      elsewhere={Object.keys(fields)}
      required={isNewConnection ? [...USUAL, 'password'] : USUAL}
      labels={LABELS}
      help={{
        allowed_roles:
          'Roles that may use this connection; * matches any text. A role that you create here adds itself.',
        connection_url: `For example ${familyOf(form.typed['plugin_name']).url}`,
        ...(kind === CONNECTIONS &&
          !isNewConnection && { password: 'Leave empty to keep the current value.' }),
      }}
      after={
        <>
          {example !== undefined && form.typed['creation_statements'] === '' && (
            <div>
              <Button onClick={() => form.type('creation_statements', example)}>
                Insert statements for a read-only user
              </Button>
            </div>
          )}
          {allowance.field}
        </>
      }
    />
  );
}
