/** The form of a role or a library set. */
import { ldapConfig } from '@holdfast/api/endpoints/ldap';
import { useRead } from '../../api/use-read.ts';
import { Button } from '../../components/button.tsx';
import { CheckedForm } from '../../forms/checked-form.tsx';
import { type EndpointFormState, useEndpointForm } from '../../forms/use-endpoint-form.ts';
import type { EntryFormProps, Kind } from '../accounts/engine.ts';

/** By tab: the main fields, and the further ones. */
const FIELDS: Readonly<Record<string, readonly [readonly string[], readonly string[]]>> = {
  'static-roles': [
    ['username', 'rotation_period'],
    ['dn', 'rotation_schedule', 'rotation_window', 'skip_import_rotation'],
  ],
  roles: [
    ['creation_ldif', 'deletion_ldif', 'default_ttl', 'max_ttl'],
    ['rollback_ldif', 'username_template'],
  ],
  libraries: [
    ['service_account_names', 'ttl', 'max_ttl'],
    ['disable_check_in_enforcement', 'skip_import_rotation'],
  ],
};

const REQUIRED = ['username', 'creation_ldif', 'deletion_ldif', 'service_account_names'];

export function EntryForm({ mount, name, kind, data, ...rest }: EntryFormProps<Kind>) {
  const [main = [], further = []] = FIELDS[kind.tab] ?? [];
  // `skip_import_rotation` has no effect on an existing role.
  const more = further.filter((field) => field !== 'skip_import_rotation' || data['username'] === undefined);
  const form = useEndpointForm({
    endpoint: kind.item,
    operation: 'update',
    fields: [...main, ...more],
    initial: data,
    values: { name },
    options: { mount },
    required: REQUIRED,
  });
  const example = form.typed['creation_ldif'] === '' && <Example mount={mount} form={form} />;
  return <CheckedForm {...rest} form={form} more={more} required={REQUIRED} after={example} />;
}

function Example({ mount, form }: { readonly mount: string; readonly form: EndpointFormState }) {
  const config = useRead(ldapConfig, {}, { mount }).answer?.data;
  if (!config?.['userdn'] || config['schema'] === 'racf') return null;
  const dn = `dn: cn={{.Username}},${config['userdn']}`;
  const isAd = config['schema'] === 'ad';
  const attributes = isAd
    ? [
        'objectClass: user',
        'sAMAccountName: {{.Username}}',
        'unicodePwd::{{printf "%q" .Password | utf16le | base64}}',
        'userAccountControl: 512',
      ]
    : ['objectClass: person', 'cn: {{.Username}}', 'sn: {{.RoleName}}', 'userPassword: {{.Password}}'];
  function insert() {
    form.type('creation_ldif', [dn, ...attributes].join('\n'));
    form.type('deletion_ldif', `${dn}\nchangetype: delete`);
    // Active Directory allows 20 characters in sAMAccountName.
    if (isAd) form.type('username_template', 'v_{{random 16}}');
  }
  return (
    <div>
      <Button onClick={insert}>Insert LDIF for a plain user</Button>
    </div>
  );
}
