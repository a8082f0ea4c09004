/** The connection to an LDAP directory, which Vault stores alike for the auth method and the secrets engine. */
import type { Json } from '../../../model/logical/request.ts';
import type { Stored } from '../../source/stored.ts';

const TEXTS = [
  'url',
  'certificate',
  'tls_min_version',
  'tls_max_version',
  'binddn',
  'bindpass',
  'schema',
  'userdn',
  'userattr',
  'userfilter',
  'upndomain',
  'groupdn',
  'groupfilter',
  'groupattr',
  'dereference_aliases',
];

const FLAGS = [
  'starttls',
  'insecure_tls',
  'discoverdn',
  'deny_null_bind',
  'use_token_groups',
  'anonymous_group_search',
  'username_as_alias',
];

/**
 * Converts the stored connection to request fields, with `bindpass`. Every field is set, so that no default of a first write
 * applies.
 */
export function directoryFields(stored: Stored): Json {
  // Vault keeps the former behavior for a configuration that is older than the setting.
  const unlessCleared = (name: string) => stored.flag(name) || !stored.has(name);
  return {
    ...Object.fromEntries(TEXTS.map((name) => [name, stored.text(name)])),
    ...Object.fromEntries(FLAGS.map((name) => [name, stored.flag(name)])),
    // Both are stored in seconds.
    connection_timeout: stored.number('connection_timeout'),
    request_timeout: stored.number('request_timeout'),
    max_page_size: stored.number('max_page_size'),
    client_tls_cert: stored.text('ClientTLSCert'),
    client_tls_key: stored.text('ClientTLSKey'),
    enable_samaccountname_login: stored.flag('EnableSamaccountnameLogin'),
    case_sensitive_names: unlessCleared('CaseSensitiveNames'),
    use_pre111_group_cn_behavior: unlessCleared('use_pre111_group_cn_behavior'),
  };
}
