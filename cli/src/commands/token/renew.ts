/** `token renew [TOKEN|ACCESSOR]`: extends a token's TTL. */
import { atMostOne } from '../../arguments.ts';
import { command } from '../../command.ts';
import { orFail } from '../../failure.ts';
import { flags } from '../../flags/flag.ts';
import { printSecret } from '../../output/print.ts';

export const tokenRenew = command({
  name: 'token renew',
  synopsis: 'Renew a token lease',
  help: `
Usage: {program} token renew [options] [TOKEN]

  Extends the TTL of a token, by default your current token. Fails if the
  token is not renewable, is revoked or has reached its maximum TTL.

      $ {program} token renew
      $ {program} token renew -increment=30m hvs.CAES...
`,
  flags: flags({
    accessor: { kind: 'bool', usage: 'The argument is an accessor.' },
    increment: {
      kind: 'duration',
      aliases: ['i'],
      usage: 'Requested extension, such as "30s" or "5m". The server may grant less.',
    },
  }),
  output: ['format'],
  async run(call) {
    const token = atMostOne(call.args, '1');
    const client = await call.connect();
    const increment = wholeSeconds(call.flags.increment);
    const renewed =
      token === ''
        ? client.write('auth/token/renew-self', { increment })
        : call.flags.accessor
          ? client.write('auth/token/renew-accessor', { accessor: token, increment }, 'POST')
          : client.write('auth/token/renew', { token, increment });
    return printSecret(call.terminal, await orFail('Error renewing token', renewed));
  },
});

/** Converts an increment to whole seconds, rounding down. */
export function wholeSeconds(milliseconds: number): number {
  return Math.max(0, Math.floor(milliseconds / 1_000));
}
