/** The form of a connection, a role or a static role. */
import { databaseConnection, databaseConnections } from '@holdfast/api/endpoints/database';
import { useNames } from '../../api/use-names.ts';
import { useRead } from '../../api/use-read.ts';
import { Button } from '../../components/button.tsx';
import { CheckedForm } from '../../forms/checked-form.tsx';
import { type EndpointFormState, useEndpointForm } from '../../forms/use-endpoint-form.ts';
import type { EntryFormProps } from '../accounts/engine.ts';
import { CONNECTIONS, type Kind } from './kinds.ts';
import { CREDENTIAL_FIELDS, familyOf, flattened, groupsOf, LABELS, requestOf } from './layout.ts';

/** The server says which of them a database can do without. */
const USUAL = [
  'plugin_name',
  'connection_url',
  'host',
  'port',
  'username',
  'allowed_roles',
  'db_name',
  'creation_statements',
];

export function EntryForm({ mount, name, kind, data, ...rest }: EntryFormProps<Kind>) {
  const { names: connections } = useNames(databaseConnections, {}, { mount });
  const fields = { ...kind.item.fields, ...(kind !== CONNECTIONS && CREDENTIAL_FIELDS) };
  const { plugin_name, db_name } = fields;
  if (plugin_name !== undefined)
    fields['plugin_name'] = { ...plugin_name, default: 'postgresql-database-plugin' };
  if (db_name !== undefined && connections[0] !== undefined)
    fields['db_name'] = { ...db_name, choices: connections, default: connections[0] };
  const form: EndpointFormState = useEndpointForm({
    endpoint: { ...kind.item, fields },
    operation: 'update',
    initial: flattened(data),
    values: { name },
    options: { mount },
    shape: (values) => requestOf(kind, form.typed, values),
  });
  const groups = groupsOf(kind, form.typed);
  const isNewConnection = kind === CONNECTIONS && data['plugin_name'] === undefined;
  return (
    <CheckedForm
      {...rest}
      form={form}
      groups={groups}
      elsewhere={Object.keys(fields)}
      required={isNewConnection ? [...USUAL, 'password'] : USUAL}
      labels={LABELS}
      help={{
        connection_url: `For example ${familyOf(form.typed['plugin_name']).url}`,
        ...(kind === CONNECTIONS &&
          !isNewConnection && { password: 'Leave empty to keep the current value.' }),
      }}
      after={form.typed['creation_statements'] === '' && <Example mount={mount} form={form} />}
    />
  );
}

function Example({ mount, form }: { readonly mount: string; readonly form: EndpointFormState }) {
  const name = form.typed['db_name'];
  const { answer } = useRead(databaseConnection, { name }, { mount, when: name !== '' });
  if (answer === undefined) return null;
  return (
    <div>
      <Button onClick={() => form.type('creation_statements', familyOf(answer.data['plugin_name']).creation)}>
        Insert statements for a read-only user
      </Button>
    </div>
  );
}
