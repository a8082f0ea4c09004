/** The commands for auth methods. */

import { currentType } from '@holdfast/api/mount-aliases';
import { exactly } from '../arguments.ts';
import { sanitizePath, withTrailingSlash } from '../client/address.ts';
import { parseSecret } from '../client/secret.ts';
import { type BaseCall, type Call, command, group } from '../command.ts';
import { orFail } from '../failure.ts';
import { flags } from '../flags/flag.ts';
import { mapOf, type Tree, textOf } from '../output/tree.ts';
import { wrap } from '../output/wrap.ts';
import { loginMethods } from './login/methods.ts';
import { configurationFlags, enableBody, enableFlags, tuneBody, tunedTtl } from './mounts/configuration.ts';
import { moveMount } from './mounts/move.ts';
import { listFlags, printMounts } from './mounts/table.ts';

export const auth = group({
  name: 'auth',
  synopsis: 'Interact with auth methods',
  help: `
Usage: {program} auth <subcommand> [options] [args]

  Lists, enables, moves, tunes and disables auth methods.

      $ {program} auth list
      $ {program} auth enable userpass
      $ {program} auth help userpass

  To log in, use "{program} login".
`,
});

export const authList = command({
  name: 'auth list',
  synopsis: 'Lists enabled auth methods',
  help: `
Usage: {program} auth list [options]

  Lists the auth methods and where they are mounted.

      $ {program} auth list
      $ {program} auth list -detailed
`,
  flags: listFlags,
  output: ['format'],
  run: (call) =>
    printMounts(call, {
      apiPath: 'sys/auth',
      failed: 'Error listing enabled authentications',
      special: ['Token Type', (mount) => textOf(mapOf(mount.get('config')).get('token_type'))],
      versions: true,
    }),
});

const tokenTypeFlag = flags({
  'token-type': {
    kind: 'string',
    usage: 'Type of token to issue: "service", "batch", "default-service" or "default-batch".',
  },
});

export const authEnable = command({
  name: 'auth enable',
  synopsis: 'Enables a new auth method',
  help: `
Usage: {program} auth enable [options] TYPE

  Enables an auth method at -path, which defaults to its type. Clients log in
  at auth/<path>.

      $ {program} auth enable userpass
      $ {program} auth enable -path=auth-prod approle
`,
  flags: { ...configurationFlags, ...enableFlags, ...tokenTypeFlag },
  async run(call) {
    const { flags: given } = call;
    const named = exactly(1, call.args).trim();
    const client = await call.connect();
    const type = named === 'plugin' ? given['plugin-name'] : named;
    const path = withTrailingSlash(given.path || type);
    const body = enableBody(type, given, call.given, {
      force_no_cache: false,
      ...(call.given.has('token-type') ? { token_type: given['token-type'] } : {}),
    });
    await orFail(`Error enabling ${type} auth`, client.request('POST', `sys/auth/${path}`, { body }));
    const version = given['plugin-version'] === '' ? '' : ` version ${given['plugin-version']}`;
    call.terminal.output(`Success! Enabled ${type} auth method${version} at: ${path}`);
  },
});

const tuneFlags = {
  ...configurationFlags,
  ...tokenTypeFlag,
  ...flags({
    'user-lockout-counter-reset-duration': {
      kind: 'duration',
      usage: 'Time after which the count of failed logins is reset.',
    },
    'user-lockout-disable': { kind: 'bool', usage: 'Disable user lockout.' },
    'user-lockout-duration': { kind: 'duration', usage: 'Duration of a user lockout.' },
    'user-lockout-threshold': {
      kind: 'int',
      usage: 'Number of failed logins after which a user is locked out.',
    },
  }),
};

export const authTune = command({
  name: 'auth tune',
  synopsis: 'Tunes an auth method configuration',
  help: `
Usage: {program} auth tune [options] PATH

  Changes the configuration of the auth method at a path. Omitted settings are
  unchanged.

      $ {program} auth tune -default-lease-ttl=72h userpass/
`,
  flags: tuneFlags,
  async run(call) {
    const path = withTrailingSlash(sanitizePath(exactly(1, call.args)));
    const client = await call.connect();
    const lockout = userLockout(call);
    const body = {
      ...tuneBody(call.flags, call.given),
      ...(call.given.has('token-type') ? { token_type: call.flags['token-type'] } : {}),
      ...(Object.keys(lockout).length === 0 ? {} : { user_lockout_config: lockout }),
    };
    await orFail(
      `Error tuning auth method ${path}`,
      client.request('POST', `sys/mounts/auth/${path}tune`, { body }),
    );
    call.terminal.output(`Success! Tuned the auth method at: ${path}`);
  },
});

function userLockout({ flags: values, given }: Call<typeof tuneFlags>): Record<string, Tree> {
  const lockout: Record<string, Tree> = {};
  if (given.has('user-lockout-threshold'))
    lockout['lockout_threshold'] = String(values['user-lockout-threshold']);
  if (given.has('user-lockout-duration'))
    lockout['lockout_duration'] = tunedTtl(values['user-lockout-duration']);
  if (given.has('user-lockout-counter-reset-duration')) {
    lockout['lockout_counter_reset_duration'] = tunedTtl(values['user-lockout-counter-reset-duration']);
  }
  if (given.has('user-lockout-disable')) lockout['lockout_disable'] = values['user-lockout-disable'];
  return lockout;
}

export const authMove = command({
  name: 'auth move',
  synopsis: 'Move an auth method to a new path',
  help: `
Usage: {program} auth move [options] SOURCE DESTINATION

  Moves an auth method with its users and configuration to another path, and
  revokes all tokens that it issued. Waits until the move completes.

      $ {program} auth move auth/userpass/ auth/staff/
`,
  run: (call) => moveMount(call, 'auth method'),
});

export const authDisable = command({
  name: 'auth disable',
  synopsis: 'Disables an auth method',
  help: `
Usage: {program} auth disable [options] PATH

  Disables the auth method at a path, deletes its users and configuration, and
  revokes all tokens that it issued. PATH is the mount path, not the type.

      $ {program} auth disable userpass/
`,
  async run(call) {
    const path = withTrailingSlash(sanitizePath(exactly(1, call.args)));
    const client = await call.connect();
    await orFail(`Error disabling auth method at ${path}`, client.request('DELETE', `sys/auth/${path}`));
    call.terminal.output(`Success! Disabled the auth method (if it existed) at: ${path}`);
  },
});

export const authHelp = command({
  name: 'auth help',
  synopsis: 'Prints usage for an auth method',
  help: `
Usage: {program} auth help [options] TYPE | PATH

  Prints login instructions for an auth method TYPE, or for the method mounted
  at PATH.

      $ {program} auth help userpass
      $ {program} auth help my-method/
`,
  async run(call) {
    const named = exactly(1, call.args).trim();
    const type = loginMethods[named] === undefined ? await typeOfMount(call, named) : named;
    if (type === undefined) {
      call.terminal.warn(
        `No auth method available on the server at "${withTrailingSlash(sanitizePath(named))}"`,
      );
      return 1;
    }
    const method = loginMethods[type];
    if (method === undefined) {
      call.terminal.warn(wrap(`No method-specific CLI handler available for auth method "${named}"`));
      return 2;
    }
    call.terminal.output(method.help.trim().replaceAll('{program}', call.program));
    return 0;
  },
});

async function typeOfMount(call: BaseCall, path: string): Promise<string | undefined> {
  const client = await call.connect();
  const answer = await orFail('Error listing auth methods', client.request('GET', 'sys/auth'));
  const mount = mapOf(parseSecret(answer.body)?.data).get(withTrailingSlash(sanitizePath(path)));
  return mount === undefined ? undefined : currentType(textOf(mapOf(mount).get('type')));
}
