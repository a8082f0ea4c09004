/** The LDAP secrets engine: static roles, dynamic credentials and account check-out. */
import { declareIn, type Field } from '../endpoint.ts';
import { LDAP_CONNECTION, LDAP_SCHEDULE } from './ldap-connection.ts';
import { LIST_PAGE } from './paging.ts';

const declare = declareIn('ldap');

function named(what: string) {
  const description = `Name of the ${what}. It may contain slashes, and is lowercased.`;
  return { name: { type: 'string', in: 'path', compared: 'caseless', description } } as const;
}

const ROLE = named('role');
const SET = named('library set');
const RETURNED = {
  type: 'list',
  description: 'The accounts to check in. Optional when only one is checked out.',
} as const satisfies Field;

export const ldapConfig = declare({
  path: 'config',
  synopsis: 'The directory, and the account that manages it.',
  description: `A write changes only the given fields. Dynamic users are still deleted after the configuration is. The
fields about logins and groups have no effect here.`,
  fields: {
    ...LDAP_CONNECTION,
    userattr: {
      ...LDAP_CONNECTION.userattr,
      default: '',
      description: 'Attribute that holds the name of a user. By schema: cn, userPrincipalName or racfid.',
    },
    credential_type: {
      type: 'string',
      choices: ['password', 'phrase'],
      description: 'RACF: what is rotated.',
    },
    skip_static_role_import_rotation: {
      type: 'bool',
      description: 'New static roles keep their password until their first rotation.',
    },
    length: {
      type: 'int',
      deprecated: true,
      description: 'Length of new passwords, without a password_policy.',
    },
    ttl: { type: 'duration', deprecated: true, description: 'Has no effect, as in Vault.' },
    max_ttl: { type: 'duration', deprecated: true, description: 'Has no effect, as in Vault.' },
  },
  operations: {
    read: { summary: 'Show the configuration.', access: 'token' },
    update: { summary: 'Create or change the configuration.', access: 'token', status: 204 },
    delete: { summary: 'Delete the configuration.', access: 'token', status: 204 },
  },
});

export const ldapRotateRoot = declare({
  path: 'rotate-root',
  synopsis: 'Rotates the bind password.',
  description: 'Gives binddn a new password, which only the engine knows.',
  operations: { update: { summary: 'Rotate the bind password.', access: 'token', status: 204 } },
});

export const ldapStaticRole = declare({
  path: 'static-role/{name...}',
  synopsis: 'A role that rotates the password of an existing account.',
  description:
    'A new role rotates the password immediately. The account of a deleted role keeps its last password.',
  fields: {
    ...ROLE,
    username: {
      type: 'string',
      description: 'Required for a new role. The account, as userattr names it below userdn.',
    },
    dn: { type: 'string', description: 'DN of the account, instead of a search for its username.' },
    ...LDAP_SCHEDULE,
    rotation_period: {
      ...LDAP_SCHEDULE.rotation_period,
      description:
        'Required for a new role, unless rotation_schedule is given. Time between two rotations, at least 5 seconds.',
    },
    password: {
      type: 'string',
      sensitive: true,
      description: 'The current password, for a role that skips the first rotation.',
    },
    skip_import_rotation: {
      type: 'bool',
      description: 'Keep the current password until the first rotation.',
    },
    ...LIST_PAGE,
  },
  operations: {
    read: { summary: 'Show a static role.', access: 'token' },
    update: { summary: 'Create or change a static role.', access: 'token', status: 204 },
    delete: { summary: 'Delete a static role.', access: 'token', status: 204 },
    list: { summary: 'List the static roles of a folder.', access: 'token' },
  },
});

export const ldapStaticCred = declare({
  path: 'static-cred/{name...}',
  synopsis: 'The password of a static role.',
  description: 'Shows the current and the previous password, and the seconds until the next rotation.',
  fields: ROLE,
  operations: { read: { summary: 'Show the password of a static role.', access: 'token' } },
});

export const ldapRotateRole = declare({
  path: 'rotate-role/{name...}',
  synopsis: 'Rotates the password of a static role.',
  description: 'Rotates the password now. The rotation period restarts.',
  fields: ROLE,
  operations: { update: { summary: 'Rotate the password of a static role.', access: 'token', status: 204 } },
});

export const ldapRole = declare({
  path: 'role/{name...}',
  synopsis: 'A role that creates a user for each request.',
  description: `The LDIF templates, plain or in base64, can use .Username, .Password, .RoleName, .DisplayName, .IssueTime,
.IssueTimeSeconds, .ExpirationTime and .ExpirationTimeSeconds. A write changes only the given fields.`,
  fields: {
    ...ROLE,
    creation_ldif: {
      type: 'string',
      description: 'Required for a new role. LDIF that creates {{.Username}} with {{.Password}}.',
    },
    deletion_ldif: {
      type: 'string',
      description: 'Required for a new role. LDIF that deletes the user when its lease ends.',
    },
    rollback_ldif: { type: 'string', description: 'LDIF that cleans up after a failed creation.' },
    username_template: { type: 'string', description: 'Go template for the names of new users.' },
    default_ttl: { type: 'duration', description: 'Default TTL of a user.' },
    max_ttl: { type: 'duration', description: 'Maximum TTL of a user.' },
    ...LIST_PAGE,
  },
  operations: {
    read: { summary: 'Show a dynamic role.', access: 'token' },
    update: { summary: 'Create or change a dynamic role.', access: 'token', status: 204 },
    delete: { summary: 'Delete a dynamic role.', access: 'token', status: 204 },
    list: { summary: 'List the dynamic roles of a folder.', access: 'token' },
  },
});

export const ldapCreds = declare({
  path: 'creds/{name...}',
  synopsis: 'Creates a user.',
  description: 'Creates a user in the directory. The engine deletes it when its lease ends.',
  fields: ROLE,
  operations: { read: { summary: 'Create a user.', access: 'token', onPerformanceSecondary: 'local' } },
});

export const ldapLibrary = declare({
  path: 'library/{name...}',
  synopsis: 'A set of accounts that are lent to one borrower at a time.',
  description: `The password of an account is rotated when it joins the set, and at each check-in. An account that is
checked out cannot be removed. A write changes only the given fields.`,
  fields: {
    ...SET,
    service_account_names: {
      type: 'list',
      description: 'Required for a new set. The accounts, as userattr names them below userdn.',
    },
    ttl: { type: 'duration', default: '24h', description: 'Default TTL of a check-out.' },
    max_ttl: { type: 'duration', default: '24h', description: 'Maximum TTL of a check-out.' },
    disable_check_in_enforcement: {
      type: 'bool',
      default: false,
      description: 'Allows anyone with access to check an account in, not only its borrower.',
    },
    skip_import_rotation: {
      type: 'bool',
      description: 'New accounts keep their passwords until their first check-out.',
    },
    ...LIST_PAGE,
  },
  operations: {
    read: { summary: 'Show a library set.', access: 'token' },
    update: { summary: 'Create or change a library set.', access: 'token', status: 204 },
    delete: { summary: 'Delete a library set.', access: 'token', status: 204 },
    list: { summary: 'List the library sets of a folder.', access: 'token' },
  },
});

export const ldapLibraryStatus = declare({
  path: 'library/{name...}/status',
  synopsis: 'Shows which accounts are checked out.',
  description: 'Shows for each account whether it is available, or who has borrowed it.',
  fields: SET,
  operations: { read: { summary: 'Show the status of a library set.', access: 'token' } },
});

export const ldapCheckOut = declare({
  path: 'library/{name...}/check-out',
  synopsis: 'Borrows an account.',
  description: 'Returns the name and password of an available account. It is checked in when its lease ends.',
  fields: { ...SET, ttl: { type: 'duration', description: 'TTL of the check-out, up to that of the set.' } },
  // The check-out and its lease must be stored on the same cluster.
  operations: {
    update: { summary: 'Check an account out.', access: 'token', onPerformanceSecondary: 'refuse' },
  },
});

export const ldapCheckIn = declare({
  path: 'library/{name...}/check-in',
  synopsis: 'Returns borrowed accounts.',
  description:
    'Rotates their passwords and makes them available. The caller must be the borrowing entity or token.',
  fields: { ...SET, service_account_names: RETURNED },
  operations: { update: { summary: 'Check accounts in.', access: 'token' } },
});

export const ldapManageCheckIn = declare({
  path: 'library/manage/{name...}/check-in',
  synopsis: 'Checks in accounts of any borrower.',
  description: 'Rotates their passwords and makes them available.',
  fields: { ...SET, service_account_names: RETURNED },
  operations: { update: { summary: 'Force a check-in.', access: 'token' } },
});
