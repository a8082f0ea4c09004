/** The settings of a directory, which the LDAP auth method and the LDAP secrets engine share. */
import type { Field } from '../endpoint.ts';

type Fields = Readonly<Record<string, Field>>;

export const TLS_VERSIONS = ['tls10', 'tls11', 'tls12', 'tls13'] as const;
export const LDAP_SCHEMAS = ['openldap', 'ad', 'racf'] as const;

function text(description: string, value = '') {
  return { type: 'string', default: value, description } as const;
}

function flag(description: string, value = false) {
  return { type: 'bool', default: value, description } as const;
}

/** A write changes only the settings that it includes. The defaults apply to the first write. */
export const LDAP_SETTINGS = {
  url: text('ldap:// or ldaps:// URLs, separated by commas. They are tried in order.', 'ldap://127.0.0.1'),
  starttls: flag('Secure ldap:// connections with StartTLS.'),
  insecure_tls: flag('Accept any server certificate.'),
  certificate: {
    ...text('CA certificates (PEM) of the server; those of the system when empty.'),
    public: true,
  },
  client_tls_cert: { ...text('Client certificate (PEM). It is never returned.'), public: true },
  client_tls_key: { ...text('Key (PEM) of the client certificate. It is never returned.'), sensitive: true },
  tls_min_version: { ...text('Oldest TLS version to accept.', 'tls12'), choices: TLS_VERSIONS },
  tls_max_version: { ...text('Newest TLS version to offer.', 'tls12'), choices: TLS_VERSIONS },
  connection_timeout: {
    type: 'duration',
    default: '30s',
    description: 'Time after which the next URL is tried.',
  },
  request_timeout: {
    type: 'duration',
    default: '90s',
    description: 'Maximum wait for each answer of the directory.',
  },
  binddn: text('The account that this server binds as, such as cn=holdfast,dc=example,dc=org.'),
  schema: { ...text('Selects the attribute that holds passwords.', 'openldap'), choices: LDAP_SCHEMAS },
  password_policy: { ...text('Name of the policy for new passwords.'), name: true },
  userdn: text('Base DN of the users.'),
  userattr: text('Attribute that holds the name of a user, such as uid or sAMAccountName.', 'cn'),
  userfilter: text(
    'Template of the filter that a user must match, with {{.UserAttr}} and {{.Username}}.',
    '({{.UserAttr}}={{.Username}})',
  ),
  upndomain: text('Active Directory: names bind as <name>@<upndomain>.'),
  enable_samaccountname_login: flag('With upndomain: also find users by their sAMAccountName.'),
  discoverdn: flag('Find the DN of a user with an anonymous search.'),
  groupdn: text('Base DN of the groups. No groups are read when it is empty.'),
  groupfilter: text(
    'Template of the filter for the groups of a user, with {{.UserDN}} and {{.Username}}.',
    '(|(memberUid={{.Username}})(member={{.UserDN}})(uniqueMember={{.UserDN}}))',
  ),
  groupattr: text('Attribute that names the groups in the entries that groupfilter finds.', 'cn'),
  use_token_groups: flag('Active Directory: read all groups, nested ones included, from tokenGroups.'),
  anonymous_group_search: flag('Search for groups with an anonymous bind.'),
  use_pre111_group_cn_behavior: flag('Take a group name from a DN only when it is written CN=, in capitals.'),
  max_page_size: {
    type: 'int',
    default: 0,
    description: 'Page size of the group search. 0 disables paging.',
  },
  dereference_aliases: {
    ...text('When searches follow alias entries.', 'never'),
    choices: ['never', 'finding', 'searching', 'always'],
  },
  case_sensitive_names: flag(
    'Match the names below users/ and groups/ by case, as the directory spells them.',
  ),
  username_as_alias: flag('Name the entity alias after the login name instead of userattr.'),
  deny_null_bind: { ...flag('Has no effect: an empty password is always refused.', true), deprecated: true },
  disable_automated_rotation: flag('Suspends the period or schedule of the bind password.'),
} as const satisfies Fields;

export const LDAP_SCHEDULE = {
  rotation_period: { type: 'duration', description: 'Time between two rotations, at least 5 seconds.' },
  rotation_schedule: { type: 'string', description: 'Cron schedule in UTC, instead of a period.' },
  rotation_window: {
    type: 'duration',
    description: 'How late a scheduled rotation may be, at least 5 seconds.',
  },
} as const satisfies Fields;

export const LDAP_CONNECTION = {
  ...LDAP_SETTINGS,
  bindpass: { type: 'string', sensitive: true, description: 'Password of binddn. It is never returned.' },
  ...LDAP_SCHEDULE,
} as const satisfies Fields;

export const PAGE_SIZE_MAX = 1_000_000;
