/** The source stores every field of a request among the details of a connection, also those that its plugin never reads. */
import { isSet } from '@holdfast/api/import-rule';
import type { Json } from '../../../model/logical/request.ts';
import type { Item } from '../../contract/converter.ts';

const OF_ALL = [
  'connection_url',
  'username',
  'password',
  'username_template',
  'self_managed',
  'tls_server_name',
];
const OF_REDIS = [...OF_ALL, 'host', 'port', 'tls', 'insecure_tls', 'ca_cert'];
const OF_SQL = [
  ...OF_ALL,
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
const OF_MYSQL = [...OF_SQL, 'tls_certificate_key', 'tls_skip_verify'];
const OF_POSTGRESQL = [
  ...OF_SQL,
  'password_authentication',
  'tls_certificate',
  'private_key',
  'tls_private_key',
];

/** By the first word of the plugin's name. */
const READ: Readonly<Record<string, readonly string[]>> = {
  mysql: OF_MYSQL,
  postgresql: OF_POSTGRESQL,
  redis: OF_REDIS,
  valkey: OF_REDIS,
};

/** Terraform adds it to every connection. */
const MOUNT_FIELD = 'backend';

/** The details that the source's plugin reads, which it does in any letter case. The others get a note. */
export function detailsInUse(item: Item, plugin: string, details: Json): Json {
  const read = READ[plugin.slice(0, plugin.indexOf('-'))];
  const isRead = (field: string) => read?.includes(field.toLowerCase()) ?? true;
  const stray = Object.keys(details).filter(
    (field) => !isRead(field) && field !== MOUNT_FIELD && isSet(details[field]),
  );
  if (stray.length > 0)
    item.note(
      `config/${item.name}`,
      `Holdfast ignores ${stray.join(', ')}, as the plugin of the source does`,
    );
  return Object.fromEntries(Object.entries(details).filter(([field]) => isRead(field)));
}
