/**
 * Filters the details of a database connection that is imported from the source, a Vault or OpenBao server. The source stores
 * every field of a request among those details, even fields that its plugin never reads.
 */
import { isSet } from './import-rule.ts';

const COMMON_FIELDS = [
  'connection_url',
  'username',
  'password',
  'username_template',
  'self_managed',
  'tls_server_name',
];
const REDIS_FIELDS = [...COMMON_FIELDS, 'host', 'port', 'tls', 'insecure_tls', 'ca_cert'];
const SQL_FIELDS = [
  ...COMMON_FIELDS,
  'max_open_connections',
  'max_idle_connections',
  'max_connection_lifetime',
  'disable_escaping',
  'auth_type',
  'service_account_json',
  'use_private_ip',
  'use_psc',
  'tls_ca',
];
const MYSQL_FIELDS = [...SQL_FIELDS, 'tls_certificate_key', 'tls_skip_verify'];
const POSTGRESQL_FIELDS = [
  ...SQL_FIELDS,
  'password_authentication',
  'tls_certificate',
  'private_key',
  'tls_private_key',
];

/** The fields that each plugin reads, by the first word of the plugin's name. */
const FIELDS_BY_PLUGIN: Readonly<Record<string, readonly string[]>> = {
  mysql: MYSQL_FIELDS,
  postgresql: POSTGRESQL_FIELDS,
  redis: REDIS_FIELDS,
  valkey: REDIS_FIELDS,
};

/** Terraform adds this field to every connection. */
const MOUNT_FIELD = 'backend';

/**
 * Returns the connection details that the source's plugin reads, matching names case-insensitively as it does. Calls `note` with
 * the other fields that are set.
 */
export function detailsInUse<V>(
  plugin: string,
  details: readonly (readonly [string, V])[],
  note: (text: string) => void,
): readonly (readonly [string, V])[] {
  const read = FIELDS_BY_PLUGIN[plugin.slice(0, plugin.indexOf('-'))];
  const isRead = (field: string) => read?.includes(field.toLowerCase()) ?? true;
  const stray = details.filter(([field, value]) => !isRead(field) && field !== MOUNT_FIELD && isSet(value));
  if (stray.length > 0)
    note(`Holdfast ignores ${stray.map(([field]) => field).join(', ')}, as the plugin of the source does`);
  return details.filter(([field]) => isRead(field));
}
