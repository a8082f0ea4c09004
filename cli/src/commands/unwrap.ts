/** `unwrap [TOKEN]`: unwraps a wrapped response. */
import { atMostOne } from '../arguments.ts';
import { listKeys } from '../client/secret.ts';
import { command } from '../command.ts';
import { orFail } from '../failure.ts';
import { printList, printSecret, printSecretField } from '../output/print.ts';

export const unwrap = command({
  name: 'unwrap',
  synopsis: 'Unwrap a wrapped secret',
  help: `
Usage: {program} unwrap [options] [TOKEN]

  Unwraps a wrapped response, which consumes the wrapping token. The output is
  that of the original command. Without TOKEN, your current token is used as
  the wrapping token.

  Unwrap a response:

      $ {program} unwrap hvs.CAES...
`,
  output: ['field', 'format'],
  async run(call) {
    const token = atMostOne(call.args, '0-1');
    const client = await call.connect();
    const secret = await orFail('Error unwrapping', client.unwrap(token));
    if (secret === undefined) {
      if (call.terminal.format === 'table') {
        call.terminal.output('Successfully unwrapped. There was no data in the wrapped secret.');
      }
      return 0;
    }
    if (call.field !== '') return printSecretField(call.terminal, secret, call.field);
    return listKeys(secret) === undefined
      ? printSecret(call.terminal, secret)
      : printList(call.terminal, secret);
  },
});
