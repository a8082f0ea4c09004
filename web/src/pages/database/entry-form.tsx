/** The form of a connection, a role or a static role. */
import { databaseConnection } from '@holdfast/api/endpoints/database';
import { useEffect, useRef, useState } from 'react';
import { call, type Json } from '../../api/call.ts';
import { useDenialReason } from '../../api/use-denial-reason.ts';
import { useRead } from '../../api/use-read.ts';
import { Button } from '../../components/button.tsx';
import { CheckboxField } from '../../components/field.tsx';
import { Notice } from '../../components/page.tsx';
import { CheckedForm } from '../../forms/checked-form.tsx';
import { validateInput } from '../../forms/model.ts';
import { type EndpointFormState, useEndpointForm } from '../../forms/use-endpoint-form.ts';
import type { Entry, EntryFormProps } from '../accounts/engine.ts';
import { allowedRolesOf, allows, withRole } from './allowed-roles.ts';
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

/**
 * A new role is of no use until its connection allows it, so its form offers to add it there. Returns the checkbox that adds the
 * role to the connection's `allowed_roles`, and a `send` that does so before it submits the form. `connection` is the stored data
 * of the chosen connection. If it is undefined, no checkbox is offered.
 */
function useAllowance(form: EndpointFormState, { mount, name: role }: Entry, connection: Json | undefined) {
  const [isWanted, setWanted] = useState(true);
  const name = String(form.typed['db_name']);
  const path = `${mount}config/${name}`;
  const why = useDenialReason(connection === undefined ? [] : [path])(path, 'update');
  if (connection === undefined || allows(allowedRolesOf(connection), role)) return { send: form.send };
  if (why !== undefined) {
    const field = (
      <Notice tone="warning" title={`The connection ${name} does not allow this role.`}>
        {why}
      </Notice>
    );
    return { send: form.send, field };
  }
  // The server rejects a static role that is not allowed. So the connection is updated first, and reverted if the role is
  // rejected.
  const send = async () => {
    if (!isWanted || Object.keys(validateInput(form.fields, form.typed)).length > 0) return form.send();
    const { data } = await call(databaseConnection, 'read', { name }, { mount });
    const allow = (allowed_roles: readonly string[]) =>
      call(
        databaseConnection,
        'update',
        { name, allowed_roles, verify_connection: data['verify_connection'] },
        { mount },
      );
    await allow(withRole(allowedRolesOf(data), role));
    return form.send().catch(async (error: unknown) => {
      await Promise.allSettled([allow(allowedRolesOf(data))]);
      throw error;
    });
  };
  const field = (
    <CheckboxField
      label={`Add this role to the allowed roles of ${name}`}
      help="The connection refuses every role that is not listed there."
      checked={isWanted}
      onChange={setWanted}
    />
  );
  return { send, field };
}
