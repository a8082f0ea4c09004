/** `namespace lock [PATH]`. */
import { command } from '../../command.ts';
import { orFail } from '../../failure.ts';
import { printSecret, printSecretField } from '../../output/print.ts';
import { descendantPath } from './given.ts';

export const namespaceLock = command({
  name: 'namespace lock',
  synopsis: 'Lock the API of a namespace',
  help: `
Usage: {program} namespace lock [options] [PATH]

  Locks a namespace and its descendants: their requests get status 503. Prints
  the unlock key, which is not shown again. Without PATH it locks the current
  namespace.

      $ {program} namespace lock engineering/payments
`,
  output: ['field', 'format'],
  async run(call) {
    const path = descendantPath(call.args);
    const client = await call.connect();
    const secret = await orFail(
      'Error locking namespace',
      client.write(`sys/namespaces/api-lock/lock/${path}`, null),
    );
    return secret && call.field !== ''
      ? printSecretField(call.terminal, secret, call.field)
      : printSecret(call.terminal, secret);
  },
});
