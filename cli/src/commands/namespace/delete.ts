/** `namespace delete PATH`. */
import { parseSecret } from '../../client/secret.ts';
import { command } from '../../command.ts';
import { orFail } from '../../failure.ts';
import { confirmUnlessVault, yesFlag } from '../../input/confirmation.ts';
import { printSecret } from '../../output/print.ts';
import { namespaceQuestion } from '../replacements.ts';
import { childName } from './given.ts';

export const namespaceDelete = command({
  name: 'namespace delete',
  synopsis: 'Delete an existing namespace',
  help: `
Usage: {program} namespace delete [options] PATH

  Deletes a child namespace with all its data, and revokes its tokens and
  leases. Delete its own children first. At a terminal it asks first.

      $ {program} namespace delete -namespace=engineering payments
`,
  flags: yesFlag,
  async run(call) {
    const name = childName(call.args);
    const client = await call.connect();
    await confirmUnlessVault(call, client, namespaceQuestion(name));
    const answer = await orFail(
      'Error deleting namespace',
      client.request('DELETE', `sys/namespaces/${name}`),
    );
    const secret = parseSecret(answer.body);
    // A response with a body means that the deletion continues in the background. A warning without a body means that the name is
    // unknown.
    if (secret !== undefined) return printSecret(call.terminal, secret);
    if (answer.warnings.length === 0) call.terminal.output(`Success! Namespace deleted at: ${name}/`);
    return 0;
  },
});
