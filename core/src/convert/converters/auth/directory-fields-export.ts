/** The connection to an LDAP directory, as Vault stores it for the auth method and the secrets engine. */
import { seconds } from '../../../backends/accounts/schedule.ts';
import type { Settings } from '../../../backends/directory/connection.ts';
import type { Json } from '../../../model/logical/request.ts';
import { decisionsOf, fieldsOf, sameNames } from '../../contract/fields.ts';
import { DIRECTORY_FIELDS } from './directory-fields.ts';
import { strictCertificates } from './pem-export.ts';

/**
 * Returns Vault's stored connection fields. The caller stores `password_policy`, whose location differs, and reports the schedule
 * with `reportRootSchedule`.
 */
export function storedDirectoryFields(settings: Settings, bindpass: string): Json {
  const fields = fieldsOf(settings, {
    ...decisionsOf(DIRECTORY_FIELDS),
    // The target splits at commas, and dials each part verbatim.
    url: (list) => ({
      url: list
        .split(',')
        .flatMap((url) => url.trim() || [])
        .join(),
    }),
    ...sameNames('starttls', 'insecure_tls', 'tls_min_version', 'tls_max_version'),
    certificate: (text) => ({ certificate: strictCertificates(text) }),
    connection_timeout: (ms) => ({ connection_timeout: seconds(ms) }),
    request_timeout: (ms) => ({ request_timeout: seconds(ms) }),
    ...sameNames('binddn', 'schema', 'max_page_size', 'dereference_aliases', 'deny_null_bind'),
    ...sameNames('userdn', 'userattr', 'userfilter', 'upndomain', 'discoverdn', 'username_as_alias'),
    ...sameNames('groupdn', 'groupfilter', 'groupattr'),
    ...sameNames('use_token_groups', 'anonymous_group_search', 'use_pre111_group_cn_behavior'),
    password_policy: { omitted: 'stored beside the connection' },
    disable_automated_rotation: { omitted: 'reported with the schedule' },
  });
  return { ...fields, bindpass };
}
