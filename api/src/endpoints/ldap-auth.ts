/** Logging in with the name and password of an account in an LDAP directory. */
import { declareIn, type Field } from '../endpoint.ts';
import { LDAP_CONNECTION } from './ldap-connection.ts';
import { LIST_PAGE } from './paging.ts';
import { TOKEN_FIELDS } from './token-fields.ts';

const declare = declareIn('ldap-auth');

const NAME = {
  type: 'string',
  in: 'path',
  compared: 'caseless',
  description: 'Name in the directory. It is lowercased unless case_sensitive_names is set.',
} as const satisfies Field;

export const ldapAuthConfig = declare({
  path: 'config',
  synopsis: 'The directory, and how users and groups are found in it.',
  description: `With binddn and bindpass, or with discoverdn, a login searches userdn for the user. Otherwise it binds as
<name>@<upndomain> or as <userattr>=<name>,<userdn>. A write changes only the given fields.`,
  fields: {
    ...LDAP_CONNECTION,
    rotation_url: { type: 'string', description: 'URLs for rotating the bind password, instead of url.' },
    ...TOKEN_FIELDS,
  },
  operations: {
    read: { summary: 'Show the configuration.', access: 'token' },
    update: { summary: 'Change the configuration.', access: 'token', status: 204 },
  },
});

export const ldapAuthRotateRoot = declare({
  path: 'config/rotate-root',
  synopsis: 'Rotates the bind password.',
  description: 'Gives binddn a new password, which only this mount knows.',
  operations: { update: { summary: 'Rotate the bind password.', access: 'token', status: 204 } },
});

export const ldapAuthGroups = declare({
  path: 'groups',
  synopsis: 'Lists the groups that have policies.',
  description: 'Lists the groups of this mount, not those of the directory.',
  fields: LIST_PAGE,
  operations: { list: { summary: 'List the groups.', access: 'token' } },
});

export const ldapAuthGroup = declare({
  path: 'groups/{name...}',
  synopsis: 'The policies of a group.',
  description:
    'Members of the group get these policies at login. A token whose policies would differ is not renewed.',
  fields: {
    name: NAME,
    policies: { type: 'list', compared: 'policy', description: 'Policies for the members of the group.' },
  },
  operations: {
    read: { summary: 'Show a group.', access: 'token' },
    update: { summary: 'Create or replace a group.', access: 'token', status: 204 },
    delete: { summary: 'Delete a group.', access: 'token', status: 204 },
  },
});

export const ldapAuthUsers = declare({
  path: 'users',
  synopsis: 'Lists the users that have policies or groups of their own.',
  description: 'Lists the users of this mount, not those of the directory.',
  fields: LIST_PAGE,
  operations: { list: { summary: 'List the users.', access: 'token' } },
});

export const ldapAuthUser = declare({
  path: 'users/{name...}',
  synopsis: 'Additional policies and groups of a user.',
  description: 'A user of the directory can log in without such an entry. A write replaces both lists.',
  fields: {
    name: NAME,
    policies: {
      type: 'list',
      compared: 'policy',
      description: 'Policies in addition to those of its groups.',
    },
    groups: {
      type: 'list',
      compared: 'caseless',
      onlyAdds: true,
      description: 'Groups in addition to those that the directory has for the user.',
    },
  },
  operations: {
    read: { summary: 'Show a user.', access: 'token' },
    update: { summary: 'Create or replace a user.', access: 'token', status: 204 },
    delete: { summary: 'Delete a user.', access: 'token', status: 204 },
  },
});

export const ldapAuthLogin = declare({
  path: 'login/{username...}',
  synopsis: 'Logs a user in.',
  description: `Returns a token when the directory accepts the password. A wrong password and an unknown user return the
same error.`,
  fields: {
    username: { type: 'string', in: 'path', description: 'Name of the user in the directory.' },
    password: { type: 'string', sensitive: true, description: 'Required. The password.' },
  },
  operations: { update: { summary: 'Log in with a password.', access: 'login' } },
});
