/** `namespace delete PATH`. */
import { command } from '../../command.ts';
import { orFail } from '../../failure.ts';
import { printSecret } from '../../output/print.ts';
import { childName } from './given.ts';

export const namespaceDelete = command({
  name: 'namespace delete',
  synopsis: 'Delete an existing namespace',
  help: `
Usage: {program} namespace delete [options] PATH

  Deletes a child namespace with all its data, and revokes its tokens and
  leases. This cannot be undone. Delete its own children first.

      $ {program} namespace delete -namespace=engineering payments
`,

  async run(call) {
    const name = childName(call.args);
    const client = await call.connect();
    const secret = await orFail('Error deleting namespace', client.delete(`sys/namespaces/${name}`));
    // A warning: the name is unknown, or the deletion continues in the background.
    if (secret !== undefined) return printSecret(call.terminal, secret);
    call.terminal.output(`Success! Namespace deleted at: ${name}/`);
    return 0;
  },
});
