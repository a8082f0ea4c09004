/** `namespace unlock [PATH]`. */
import { command } from '../../command.ts';
import { orFail } from '../../failure.ts';
import { flags } from '../../flags/flag.ts';
import { textValues } from '../../input/key-values.ts';
import { descendantPath } from './given.ts';

export const namespaceUnlock = command({
  name: 'namespace unlock',
  synopsis: 'Unlock the API of a namespace',
  help: `
Usage: {program} namespace unlock [options] [PATH]

  Unlocks a namespace with the key that "namespace lock" printed. A root token
  needs no key. Without PATH it unlocks the current namespace.

      $ {program} namespace unlock -unlock-key=- engineering/payments < key.txt
`,
  flags: flags({
    'unlock-key': {
      kind: 'string',
      usage: 'The unlock key. "-" reads it from stdin, and "@FILE" from a file.',
    },
  }),
  output: ['format'],
  async run(call) {
    const path = descendantPath(call.args);
    const given = call.flags['unlock-key'];
    const stdin = call.nonInteractive ? undefined : call.host.stdin;
    const body = await textValues(
      stdin,
      given === '' ? [] : [`unlock_key=${given}`],
      'Error reading the unlock key',
    );
    const client = await call.connect();
    await orFail('Error unlocking namespace', client.write(`sys/namespaces/api-lock/unlock/${path}`, body));
    return 0;
  },
});
