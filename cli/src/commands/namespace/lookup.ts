/** `namespace lookup PATH`. */
import { command } from '../../command.ts';
import { Failure, orFail } from '../../failure.ts';
import { printSecret } from '../../output/print.ts';
import { childName } from './given.ts';

export const namespaceLookup = command({
  name: 'namespace lookup',
  synopsis: 'Look up an existing namespace',
  help: `
Usage: {program} namespace lookup [options] PATH

  Shows the ID, full path and custom metadata of a child namespace, and
  whether it is locked.

      $ {program} namespace lookup -namespace=engineering payments
`,
  output: ['format'],
  async run(call) {
    const name = childName(call.args);
    const client = await call.connect();
    const secret = await orFail('Error looking up namespace', client.read(`sys/namespaces/${name}`));
    if (secret === undefined) throw new Failure(2, 'Namespace not found');
    return printSecret(call.terminal, secret);
  },
});
