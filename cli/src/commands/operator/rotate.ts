/** `operator rotate`: installs a new encryption key for future writes. */

import { exactly } from '../../arguments.ts';
import { parseSecret } from '../../client/secret.ts';
import { command } from '../../command.ts';
import { orFail } from '../../failure.ts';
import { printTree, printWarnings } from '../../output/print.ts';
import { keyStatusText, readKeyStatus } from './key-status.ts';

export const rotate = command({
  name: 'operator rotate',
  synopsis: 'Rotates the underlying encryption key',
  help: `
Usage: {program} operator rotate [options]

  Generates a new encryption key for all future writes. Older keys are kept to
  decrypt existing data. Rotation causes no downtime and does not change the
  unseal keys.

      $ {program} operator rotate
`,
  output: ['format'],
  async run(call) {
    exactly(0, call.args);
    const client = await call.connect();
    const answer = await orFail('Error rotating key', client.request('POST', 'sys/rotate'));
    const secret = parseSecret(answer.body);
    if (secret !== undefined) printWarnings(call.terminal, secret);
    const status = await readKeyStatus(client);
    if (call.terminal.format !== 'table') return printTree(call.terminal, status);
    call.terminal.output(`Success! Rotated key\n\n${keyStatusText(status)}`);
    return 0;
  },
});
