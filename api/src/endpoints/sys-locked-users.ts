/** Users that are locked out after too many failed logins. */
import { declareSys } from '../endpoint.ts';

export const sysLockedUsers = declareSys({
  path: 'locked-users',
  inNamespaces: true,
  synopsis: 'Lists the users that are locked out.',
  description: 'Lists the users that are locked out now, by the accessor of their auth method.',
  fields: {
    mount_accessor: {
      type: 'string',
      in: 'query',
      description: 'Accessor of an auth method, for its users alone.',
    },
  },
  operations: { read: { summary: 'List the users that are locked out.', access: 'token' } },
});

export const sysLockedUserUnlock = declareSys({
  path: 'locked-users/{mount_accessor}/unlock/{alias_identifier...}',
  inNamespaces: true,
  synopsis: 'Unlocks a user.',
  description: 'Unlocks a user and resets the count of failed logins.',
  fields: {
    mount_accessor: { type: 'string', in: 'path', description: 'Accessor of the auth method.' },
    alias_identifier: {
      type: 'string',
      in: 'path',
      compared: 'caseless',
      description: 'The user as listed by sys/locked-users: a username, or for AppRole a role ID.',
    },
  },
  operations: {
    update: { summary: 'Unlock a user.', access: 'token', status: 204, onPerformanceSecondary: 'local' },
  },
});
