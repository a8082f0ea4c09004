/** Which fields the form of an entry shows for each kind of database, and how they map to the API. Pure. */
import type { Field } from '@holdfast/api';
import type { Json } from '../../api/call.ts';
import type { FieldGroup } from '../../forms/groups.ts';
import type { FormInput } from '../../forms/model.ts';
import { familyOf } from './families.ts';
import type { Kind } from './kinds.ts';

/** Returns proposed creation statements for a read-only user. `connection` is the data of a read of the connection. */
export function readOnlyStatements(connection: Json): string {
  const database = /\)\/([^?]*)/.exec(String(flattened(connection)['connection_url']))?.[1];
  return familyOf(connection['plugin_name']).creation(database ?? '');
}

const CERTIFICATE_FIELDS: Readonly<Record<string, Field>> = {
  common_name_template: {
    type: 'string',
    description: 'Template for the username and common name, such as {{.RoleName}}-{{random 16}}.',
  },
  key_type: {
    type: 'string',
    choices: ['ec', 'rsa', 'ed25519'],
    default: 'ec',
    description: 'Applies to the key generated for each user.',
  },
  ca_cert: { type: 'string', description: 'A CA that the database trusts.' },
  ca_private_key: { type: 'string', sensitive: true, description: 'The private key (PEM) of that CA.' },
  key_bits: { type: 'int', description: 'The default is 256 for ec and 2048 for rsa.' },
  signature_bits: { type: 'int', description: '256, 384 or 512.' },
};

/** The fields inside a role's `credential_config`, each as a form field. */
export const CREDENTIAL_FIELDS: Readonly<Record<string, Field>> = {
  password_policy: {
    type: 'string',
    description: 'Name of a password policy. Overrides the policy of the connection.',
  },
  ...CERTIFICATE_FIELDS,
};

export const PLUGIN_FIELDS: Readonly<Record<string, Field>> = {
  plugin_fields: {
    type: 'map',
    description: 'Other fields of the plugin, as a JSON object. Omitted fields keep their values.',
  },
};

export const LABELS: Readonly<Record<string, string>> = {
  plugin_name: 'Plugin',
  db_name: 'Connection',
  tls: 'Use TLS',
  tls_ca: 'CA certificate (PEM)',
  tls_certificate: 'Client certificate (PEM)',
  tls_certificate_key: 'Client certificate and key (PEM)',
  tls_server_name: 'Server name',
  tls_skip_verify: 'Skip verification',
  insecure_tls: 'Skip verification',
  self_managed: 'Self-managed',
};

const SCHEDULE = ['rotation_period', 'rotation_schedule', 'rotation_window'];

/**
 * Returns the sections of the form of a connection, role or static role. Their fields depend on the plugin and credential type in
 * `typed`.
 */
export function groupsOf({ tab }: Kind, typed: FormInput): readonly FieldGroup[] {
  const open = (title: string, ...names: string[]) => ({ title, folded: false, names });
  const folded = (title: string, ...names: string[]) => ({ title, folded: true, names });
  const { address, tls, more } = familyOf(typed['plugin_name']);
  const credential =
    typed['credential_type'] === 'client_certificate'
      ? Object.keys(CERTIFICATE_FIELDS)
      : [typed['credential_type'] === 'rsa_private_key' ? 'key_bits' : 'password_policy'];
  return {
    connections: [
      open(
        'Database',
        'plugin_name',
        ...address,
        'username',
        'password',
        'allowed_roles',
        'verify_connection',
      ),
      ...(tls.length > 0 ? [folded('TLS', ...tls)] : []),
      folded('Root password rotation', ...SCHEDULE, 'disable_automated_rotation', 'root_rotation_statements'),
      folded(
        'More options',
        'username_template',
        'password_policy',
        ...more,
        'self_managed',
        'skip_static_role_import_rotation',
      ),
    ],
    roles: [
      open('Users', 'db_name', 'default_ttl', 'max_ttl', 'creation_statements'),
      folded('Password or certificate', 'credential_type', ...credential),
      folded('Additional statements', 'revocation_statements', 'renew_statements', 'rollback_statements'),
    ],
    'static-roles': [
      open('User', 'db_name', 'username'),
      open('Rotation', ...SCHEDULE),
      folded('More options', ...credential, 'password', 'skip_import_rotation', 'rotation_statements'),
    ],
  }[tab];
}

/** Flattens a read response into the form's field names. */
export function flattened({ connection_details, credential_config, ...data }: Json): Json {
  // The CLI stores connection details as strings, so convert "true" back to a boolean.
  const details = Object.entries(connection_details ?? {}).map(([name, value]) => [
    name,
    value === 'true' || value,
  ]);
  return Object.assign(Object.fromEntries(details), credential_config, data, {
    root_rotation_statements: data['root_credentials_rotate_statements'],
  });
}

/**
 * Builds the request from the fields that the form shows. A connection's `plugin_fields` are merged in at the top level, and a
 * role's credential options are nested in `credential_config`.
 */
export function requestOf(kind: Kind, typed: FormInput, values: Json): Json {
  const shown = ['name', ...groupsOf(kind, typed).flatMap(({ names }) => names)];
  const given = Object.entries(values).filter(([name]) => shown.includes(name));
  const declared = Object.fromEntries(given.filter(([name]) => name in kind.item.fields));
  return kind.tab === 'connections'
    ? {
        ...Object(Object.fromEntries(given)['plugin_fields']),
        ...declared,
        verify_connection: typed['verify_connection'],
      }
    : { ...declared, credential_config: Object.fromEntries(given.filter(([name]) => !(name in declared))) };
}
