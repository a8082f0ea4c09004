/** The commands for secrets engines. */

import { exactly } from '../arguments.ts';
import { sanitizePath, withTrailingSlash } from '../client/address.ts';
import { command, group } from '../command.ts';
import { orFail } from '../failure.ts';
import { goValue } from '../output/go-format.ts';
import { mapOf } from '../output/tree.ts';
import { configurationFlags, enableBody, enableFlags, tuneBody } from './mounts/configuration.ts';
import { moveMount } from './mounts/move.ts';
import { listFlags, printMounts } from './mounts/table.ts';

export const secrets = group({
  name: 'secrets',
  synopsis: 'Interact with secrets engines',
  help: `
Usage: {program} secrets <subcommand> [options] [args]

  Lists, enables, moves, tunes and disables secrets engines. Each is mounted at a
  path, and the same type can be mounted several times.

      $ {program} secrets list
      $ {program} secrets enable -path=secret -version=2 kv
      $ {program} secrets tune -max-lease-ttl=30h database
`,
});

export const secretsList = command({
  name: 'secrets list',
  synopsis: 'List enabled secrets engines',
  help: `
Usage: {program} secrets list [options]

  Lists the secrets engines and where they are mounted. A TTL of "system"
  means the server default.

      $ {program} secrets list
      $ {program} secrets list -detailed
`,
  flags: listFlags,
  output: ['format'],
  run: (call) =>
    printMounts(call, {
      apiPath: 'sys/mounts',
      failed: 'Error listing secrets engines',
      special: [
        'Force No Cache',
        (mount) => goValue(mapOf(mount.get('config')).get('force_no_cache') ?? false),
      ],
      versions: false,
    }),
});

export const secretsEnable = command({
  name: 'secrets enable',
  synopsis: 'Enable a secrets engine',
  help: `
Usage: {program} secrets enable [options] TYPE

  Enables a secrets engine at -path, which defaults to its type. The engine
  handles all requests under that path.

      $ {program} secrets enable -version=2 kv
      $ {program} secrets enable -path=secret -version=2 kv
      $ {program} secrets enable -max-lease-ttl=30m database
`,
  flags: {
    ...configurationFlags,
    ...enableFlags,
    'force-no-cache': {
      kind: 'bool',
      usage: 'Disable caching for the engine. It overrides no check, and loses nothing.',
    },
  },
  async run(call) {
    const { flags: given } = call;
    const named = exactly(1, call.args).trim();
    const client = await call.connect();
    const type = named === 'plugin' ? given['plugin-name'] : named;
    const path = withTrailingSlash(given.path || type);
    const body = enableBody(type, given, call.given, { force_no_cache: given['force-no-cache'] });
    await orFail('Error enabling', client.request('POST', `sys/mounts/${path}`, { body }));
    const version = given['plugin-version'] === '' ? '' : ` version ${given['plugin-version']}`;
    call.terminal.output(`Success! Enabled the ${type} secrets engine${version} at: ${path}`);
  },
});

export const secretsTune = command({
  name: 'secrets tune',
  synopsis: 'Tune a secrets engine configuration',
  help: `
Usage: {program} secrets tune [options] PATH

  Changes the configuration of the secrets engine at a path. Omitted settings
  are unchanged.

      $ {program} secrets tune -default-lease-ttl=72h pki/
`,
  flags: configurationFlags,
  async run(call) {
    const path = withTrailingSlash(sanitizePath(exactly(1, call.args)));
    const client = await call.connect();
    const body = tuneBody(call.flags, call.given);
    await orFail(
      `Error tuning secrets engine ${path}`,
      client.request('POST', `sys/mounts/${path}tune`, { body }),
    );
    call.terminal.output(`Success! Tuned the secrets engine at: ${path}`);
  },
});

export const secretsMove = command({
  name: 'secrets move',
  synopsis: 'Move a secrets engine to a new path',
  help: `
Usage: {program} secrets move [options] SOURCE DESTINATION

  Moves a secrets engine with its configuration and data to another path. Its
  leases are revoked. Waits until the move completes.

      $ {program} secrets move secret/ generic/
`,
  run: (call) => moveMount(call, 'secrets engine'),
});

export const secretsDisable = command({
  name: 'secrets disable',
  synopsis: 'Disable a secrets engine',
  help: `
Usage: {program} secrets disable [options] PATH

  Disables the secrets engine at a path: revokes all its leases and deletes
  all its data. PATH is the mount path, not the type.

      $ {program} secrets disable aws/
`,
  async run(call) {
    const path = withTrailingSlash(sanitizePath(exactly(1, call.args)));
    const client = await call.connect();
    await orFail(`Error disabling secrets engine at ${path}`, client.request('DELETE', `sys/mounts/${path}`));
    call.terminal.output(`Success! Disabled the secrets engine (if it existed) at: ${path}`);
  },
});
