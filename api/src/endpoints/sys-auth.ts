/** sys/auth: enabling, listing and tuning auth methods. */
import { declareSys, type Field } from '../endpoint.ts';
import { FORWARDED_WRITE } from './placements.ts';
import { MOUNT_FIELDS, TUNE_FIELDS } from './sys-mounts.ts';

const AUTH_PATH = {
  type: 'string',
  in: 'path',
  compared: 'mount',
  description: 'Where the auth method is enabled below auth/, for example "userpass".',
} as const satisfies Field;

export const sysAuth = declareSys({
  path: 'auth',
  inNamespaces: true,
  synopsis: 'Lists the enabled auth methods.',
  description: 'Shows every auth method by its path below auth/, with its type, accessor and settings.',
  operations: {
    read: { summary: 'List the enabled auth methods.', access: 'token', onStandbyNode: 'serve' },
  },
});

export const sysAuthMount = declareSys({
  path: 'auth/{path...}',
  inNamespaces: true,
  synopsis: 'Enables, shows and disables an auth method.',
  description: `Enables an auth method at a path below auth/, shows one, or disables it.

Disabling revokes every token that came from the method and deletes all its data.`,
  fields: { path: AUTH_PATH, ...MOUNT_FIELDS },
  operations: {
    read: { summary: 'Show an auth method.', access: 'sudo', onStandbyNode: 'serve' },
    update: { summary: 'Enable an auth method.', access: 'sudo', ...FORWARDED_WRITE },
    delete: { summary: 'Disable an auth method and revoke its tokens.', access: 'sudo', ...FORWARDED_WRITE },
  },
});

export const sysAuthTune = declareSys({
  path: 'auth/{path...}/tune',
  inNamespaces: true,
  synopsis: 'Settings of an auth method.',
  description: 'Shows or changes the settings of the auth method at a path below auth/.',
  fields: { path: AUTH_PATH, ...TUNE_FIELDS },
  operations: {
    read: { summary: 'Show the settings of an auth method.', access: 'sudo', onStandbyNode: 'serve' },
    update: { summary: 'Change the settings of an auth method.', access: 'sudo', ...FORWARDED_WRITE },
  },
});
