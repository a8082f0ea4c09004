/** `auth enable TYPE`. */
import { exactly } from '../../arguments.ts';
import { withTrailingSlash } from '../../client/address.ts';
import { command } from '../../command.ts';
import { orFail } from '../../failure.ts';
import { flags } from '../../flags/flag.ts';
import { configurationFlags, enableBody, enableFlags } from '../mounts/configuration.ts';

export const tokenTypeFlag = flags({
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
    return 0;
  },
});
