/** The form of a connection, a role or a static role. */
import { databaseConnection } from '@holdfast/api/endpoints/database';
import { useEffect, useRef, useState } from 'react';
import { useRead } from '../../api/use-read.ts';
import { Button } from '../../components/button.tsx';
import { CheckedForm } from '../../forms/checked-form.tsx';
import { type EndpointFormState, useEndpointForm } from '../../forms/use-endpoint-form.ts';
import type { EntryFormProps } from '../accounts/engine.ts';
import { familyOf, isExternal } from './families.ts';
import { CONNECTIONS, type Kind } from './kinds.ts';
import {
  CREDENTIAL_FIELDS,
  flattened,
  groupsOf,
  LABELS,
  PLUGIN_FIELDS,
  readOnlyStatements,
  requestOf,
} from './layout.ts';
import { useAllowance } from './use-allowance.tsx';

/** The fields that are not labelled optional. The server decides which of them a given database needs. */
const USUAL = ['plugin_name', 'connection_url', 'host', 'port', 'username', 'db_name', 'creation_statements'];

export function EntryForm({
  mount,
  name,
  kind,
  data,
  isNew = false,
  ...rest
}: EntryFormProps<Kind> & { readonly isNew?: boolean }) {
  const fields = { ...kind.item.fields, ...(kind === CONNECTIONS ? PLUGIN_FIELDS : CREDENTIAL_FIELDS) };
  const { plugin_name } = fields;
  // The name of an external plugin is typed, because a token that manages a mount can rarely read the plugin catalog.
  const [isTyped, setTyped] = useState(isExternal(data['plugin_name']));
  if (plugin_name !== undefined) {
    const { choices: _builtIn, ...free } = plugin_name;
    fields['plugin_name'] = isTyped ? free : { ...plugin_name, default: 'postgresql-database-plugin' };
  }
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
  const { url } = familyOf(form.typed['plugin_name']);
  const usual = isNewConnection ? [...USUAL, 'password'] : USUAL;
  return (
    <CheckedForm
      {...rest}
      form={{ ...form, send: allowance.send }}
      groups={groups}
      elsewhere={Object.keys(fields)}
      required={isExternal((connection ?? form.typed)['plugin_name']) ? ['plugin_name', 'db_name'] : usual}
      labels={LABELS}
      help={{
        allowed_roles:
          'Roles that may use this connection; * matches any text. A role that you create here adds itself.',
        connection_url: url ? `For example ${url}` : 'Only for plugins that take one.',
        ...(kind === CONNECTIONS &&
          !isNewConnection && { password: 'Leave empty to keep the current value.' }),
      }}
      after={
        <>
          {isNewConnection && !isTyped && (
            <div>
              <Button
                onClick={() => {
                  setTyped(true);
                  form.type('plugin_name', '');
                }}
              >
                Use an external plugin
              </Button>
            </div>
          )}
          {example && form.typed['creation_statements'] === '' && (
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
