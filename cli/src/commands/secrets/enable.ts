/** `secrets enable TYPE`. */
import { exactly } from '../../arguments.ts';
import { withTrailingSlash } from '../../client/address.ts';
import { command } from '../../command.ts';
import { orFail } from '../../failure.ts';
import { flags } from '../../flags/flag.ts';
import { configurationFlags, enableBody, enableFlags } from '../mounts/configuration.ts';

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
    ...flags({
      'force-no-cache': {
        kind: 'bool',
        usage: 'Disable caching for the engine. It overrides no check, and loses nothing.',
      },
    }),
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
    return 0;
  },
});
