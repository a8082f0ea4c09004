/** Logging in with a user name and a password. */
import { declareIn, type Field } from '../endpoint.ts';
import { OLD_TOKEN_FIELDS } from './old-token-fields.ts';
import { LIST_PAGE } from './paging.ts';
import { TOKEN_FIELDS } from './token-fields.ts';

const declare = declareIn('userpass');

const USERNAME = {
  type: 'string',
  in: 'path',
  compared: 'caseless',
  description: 'Name of the user; names are lowercased.',
} as const satisfies Field;

const PASSWORD = {
  password: {
    type: 'string',
    description:
      'Required for a new user or password, unless password_hash is given. At most 72 bytes. Only its bcrypt hash is stored, so it cannot be shown again.',
    sensitive: true,
  },
  password_hash: {
    type: 'string',
    description: 'A bcrypt hash of the password, instead of the password itself.',
    sensitive: true,
  },
} as const satisfies Readonly<Record<string, Field>>;

export const userpassUsers = declare({
  path: 'users',
  synopsis: 'Lists the users.',
  description: 'Lists the users of this mount.',
  fields: { ...LIST_PAGE },
  operations: { list: { summary: 'List the users.', access: 'token' } },
});

export const userpassUser = declare({
  path: 'users/{username}',
  synopsis: 'Creates, shows, changes and deletes a user.',
  description: `A user logs in with a password and gets a token with the given policies and limits.

Deleting a user does not revoke the tokens it has: revoke the prefix auth/<mount>/login/<username> to revoke them.`,
  fields: {
    username: USERNAME,
    ...PASSWORD,
    ...TOKEN_FIELDS,
    policies: OLD_TOKEN_FIELDS.policies,
    ttl: OLD_TOKEN_FIELDS.ttl,
    max_ttl: OLD_TOKEN_FIELDS.max_ttl,
    bound_cidrs: OLD_TOKEN_FIELDS.bound_cidrs,
  },
  operations: {
    read: { summary: 'Show a user.', access: 'token' },
    update: { summary: 'Create or change a user.', access: 'token', status: 204 },
    delete: { summary: 'Delete a user.', access: 'token', status: 204 },
  },
});

export const userpassPassword = declare({
  path: 'users/{username}/password',
  synopsis: 'Sets the password of a user.',
  description: 'Replaces the password of an existing user. Its tokens stay as they are.',
  fields: { username: USERNAME, ...PASSWORD },
  operations: { update: { summary: 'Set the password of a user.', access: 'token', status: 204 } },
});

export const userpassPolicies = declare({
  path: 'users/{username}/policies',
  synopsis: 'Sets the policies of a user.',
  description: 'Replaces the policies that later logins of an existing user get.',
  fields: {
    username: USERNAME,
    token_policies: TOKEN_FIELDS.token_policies,
    policies: OLD_TOKEN_FIELDS.policies,
  },
  operations: { update: { summary: 'Set the policies of a user.', access: 'token', status: 204 } },
});

export const userpassLogin = declare({
  path: 'login/{username}',
  synopsis: 'Logs a user in.',
  description: `Returns a token when the password is right. A wrong password and an unknown user return the same
error.`,
  fields: {
    username: USERNAME,
    password: { type: 'string', description: 'Required. The password.', sensitive: true },
  },
  operations: { update: { summary: 'Log in with a password.', access: 'login' } },
});
