/** The connection to an LDAP directory, which Vault stores alike for the auth method and the secrets engine. */
import { LDAP_SETTINGS } from '@holdfast/api/endpoints/ldap-connection';
import { rowsOf } from '../../../model/logical/field-table.ts';
import type { Json } from '../../../model/logical/request.ts';
import { entryOf } from '../../contract/fields.ts';
import type { Stored } from '../../source/stored.ts';

const field = rowsOf(LDAP_SETTINGS);
// Vault stores these two beside the connection.
const { password_policy: _policy, disable_automated_rotation: _disabled, ...OF_CONNECTION } = LDAP_SETTINGS;

export const DIRECTORY_FIELDS = {
  ...OF_CONNECTION,
  client_tls_cert: field('client_tls_cert', { vault: 'ClientTLSCert' }),
  client_tls_key: field('client_tls_key', { vault: 'ClientTLSKey' }),
  enable_samaccountname_login: field('enable_samaccountname_login', { vault: 'EnableSamaccountnameLogin' }),
  case_sensitive_names: field('case_sensitive_names', { vault: 'CaseSensitiveNames' }),
};

/**
 * Converts the stored connection to request fields, with `bindpass`. Every field is set, so that no default of a first write
 * applies.
 */
export function directoryFields(stored: Stored): Json {
  // Vault keeps the former behavior for a configuration that is older than the setting.
  const unlessCleared = (name: string) => stored.flag(name) || !stored.has(name);
  const settings = entryOf(DIRECTORY_FIELDS, stored, {
    // Both are in seconds, as a request gives them.
    connection_timeout: stored.number('connection_timeout'),
    request_timeout: stored.number('request_timeout'),
    case_sensitive_names: unlessCleared(DIRECTORY_FIELDS.case_sensitive_names.vault),
    use_pre111_group_cn_behavior: unlessCleared('use_pre111_group_cn_behavior'),
  });
  return { ...settings, bindpass: stored.text('bindpass') };
}
