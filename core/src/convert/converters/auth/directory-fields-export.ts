/** The connection to an LDAP directory, as Vault stores it for the auth method and the secrets engine. */
import { seconds } from '../../../backends/accounts/schedule.ts';
import type { Settings } from '../../../backends/directory/connection.ts';
import type { Json } from '../../../model/logical/request.ts';
import { fieldsOf } from '../../contract/fields.ts';
import { strictCertificates } from './pem-export.ts';

/**
 * Returns Vault's stored connection fields. The caller stores `password_policy`, whose location differs, and reports the schedule
 * with `reportRootSchedule`.
 */
export function storedDirectoryFields(settings: Settings, bindpass: string): Json {
  const fields = fieldsOf(settings, {
    // The target splits at commas, and dials each part verbatim.
    url: (list) => ({
      url: list
        .split(',')
        .flatMap((url) => url.trim() || [])
        .join(),
    }),
    starttls: 'starttls',
    insecure_tls: 'insecure_tls',
    certificate: (text) => ({ certificate: strictCertificates(text) }),
    client_tls_cert: 'ClientTLSCert',
    client_tls_key: 'ClientTLSKey',
    tls_min_version: 'tls_min_version',
    tls_max_version: 'tls_max_version',
    connection_timeout: (ms) => ({ connection_timeout: seconds(ms) }),
    request_timeout: (ms) => ({ request_timeout: seconds(ms) }),
    binddn: 'binddn',
    schema: 'schema',
    userdn: 'userdn',
    userattr: 'userattr',
    userfilter: 'userfilter',
    upndomain: 'upndomain',
    enable_samaccountname_login: 'EnableSamaccountnameLogin',
    discoverdn: 'discoverdn',
    groupdn: 'groupdn',
    groupfilter: 'groupfilter',
    groupattr: 'groupattr',
    use_token_groups: 'use_token_groups',
    anonymous_group_search: 'anonymous_group_search',
    use_pre111_group_cn_behavior: 'use_pre111_group_cn_behavior',
    max_page_size: 'max_page_size',
    dereference_aliases: 'dereference_aliases',
    case_sensitive_names: 'CaseSensitiveNames',
    username_as_alias: 'username_as_alias',
    deny_null_bind: 'deny_null_bind',
    password_policy: { omitted: 'stored beside the connection' },
    disable_automated_rotation: { omitted: 'reported with the schedule' },
  });
  return { ...fields, bindpass };
}
