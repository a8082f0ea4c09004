/** `delete PATH [K=V...]`: DELETE of any path. */
import { sanitizePath } from '../client/address.ts';
import { command } from '../command.ts';
import { Failure } from '../failure.ts';
import { confirmUnlessVault, yesFlag } from '../input/confirmation.ts';
import { queryValues } from '../input/key-values.ts';
import { questionBeforeDelete } from './replacements.ts';
import { DELETING, printWritten } from './write.ts';

export const deletion = command({
  name: 'delete',
  synopsis: 'Delete secrets and configuration',
  help: `
Usage: {program} delete [options] PATH [K=V...]

  Deletes the data at a path. The command succeeds even if the path does not
  exist. At a terminal it asks first for a namespace, a stranded set or
  retained data.

  Delete a secret:

      $ {program} delete cubbyhole/my-secret

  Delete a user of the userpass auth method:

      $ {program} delete auth/userpass/users/student01
`,
  flags: yesFlag,
  output: ['field', 'format'],
  async run(call) {
    if (call.args.length < 1) throw new Failure(1, 'Not enough arguments (expected at least 1, got 0)');
    const client = await call.connect();
    const path = sanitizePath(call.args[0] ?? '');
    const query = await queryValues(call.stdin, call.args.slice(1), 'Failed to parse string list data');
    const question = questionBeforeDelete(path, query);
    if (question !== undefined) await confirmUnlessVault(call, client, question);
    return printWritten(call, path, client.delete(path, query), { texts: DELETING });
  },
});
