/** The commands that send data to any path. */

import { sanitizePath } from '../client/address.ts';
import { secretOfError } from '../client/client.ts';
import { ApiError } from '../client/errors.ts';
import { hasContent, type Secret } from '../client/secret.ts';
import { type BaseCall, command, type ExitCode } from '../command.ts';
import { Failure, RequestError } from '../failure.ts';
import { flags } from '../flags/flag.ts';
import { confirmUnlessVault, yesFlag } from '../input/confirmation.ts';
import { keyValues } from '../input/key-values.ts';
import { printSecret, printSecretOrField } from '../output/print.ts';
import { awaitsMfa, completeMfa } from './login/mfa.ts';
import { questionBeforeWrite } from './replacements.ts';

const forceFlag = flags({
  force: {
    kind: 'bool',
    aliases: ['f'],
    usage:
      'Overrides the need for key=value pairs, for paths that take no data. Risk: none of its own. It is not the field force=true, and skips no confirmation.',
  },
});

export const write = command({
  name: 'write',
  synopsis: 'Write data, configuration, and secrets',
  help: `
Usage: {program} write [options] PATH [DATA K=V...]

  Writes data to a path: a secret, a configuration, a command to the server.
  Data is given as key=value pairs. A value that begins with "@" is read from
  that file, the value "-" from stdin. "@file" or "-" in place of a pair is a
  JSON object with the whole data.

  Store a secret:

      $ {program} write cubbyhole/git-credentials username="student01"

  Read the value from a file or from stdin:

      $ {program} write cubbyhole/key value=@key.pem
      $ {program} write cubbyhole/all @data.json
      $ echo "abcd1234" | {program} write cubbyhole/password value=-

  Send a command that takes no data:

      $ {program} write -f sys/replication/dr/primary/enable

  At a terminal it asks first if the path replaces the data of a cluster, as
  enabling a secondary does.
`,
  flags: { ...forceFlag, ...yesFlag },
  output: ['field', 'format'],
  async run(call) {
    const path = dataPath(call, call.flags.force);
    const data = await keyValues(call.stdin, call.args.slice(1), 'Failed to parse K=V data', contentAt(path));
    const client = await call.connect();
    const question = questionBeforeWrite(path, data);
    if (question !== undefined) await confirmUnlessVault(call, client, question);
    const written = client
      .write(path, data)
      .then((answer) => (answer && awaitsMfa(answer) ? completeMfa(call, client, answer) : answer));
    return printWritten(call, path, written);
  },
});

/** The path argument of a command that sends data. Throws Failure 1 when there is none, or no data. */
function dataPath(call: BaseCall, force: boolean): string {
  if (call.args.length < 1) throw new Failure(1, 'Not enough arguments (expected 1, got 0)');
  if (call.args.length === 1 && !force) throw new Failure(1, 'Must supply data or use -force');
  return sanitizePath(call.args[0] ?? '');
}

const WRITING = { done: 'Success! Data written to:', failed: 'Error writing data to' };
export const DELETING = { done: 'Success! Data deleted (if it existed) at:', failed: 'Error deleting' };

/** Prints the response to a write with `print`, or a success message when it has no body. A refusal shows any warnings of a 404. */
export async function printWritten(
  call: BaseCall,
  path: string,
  response: Promise<Secret | undefined>,
  { texts = WRITING, print = (secret: Secret) => printSecretOrField(call, secret) } = {},
): Promise<ExitCode> {
  const { terminal } = call;
  try {
    const secret = await response;
    if (secret !== undefined) return print(secret);
    if (terminal.format === 'table') terminal.output(`${texts.done} ${path}`);
    return 0;
  } catch (error) {
    if (!(error instanceof RequestError)) throw error;
    terminal.error(`${texts.failed} ${path}: ${error.message}`);
    const errorSecret = error instanceof ApiError && error.status === 404 ? secretOfError(error) : undefined;
    if (hasContent(errorSecret)) printSecret(terminal, errorSecret);
    return 2;
  }
}

/**
 * Whether a path takes settings, for which an empty file or stdin is refused. Any other path may be that of a secret, whose
 * values may be empty.
 */
function contentAt(path: string): 'data' | 'settings' {
  return /^(?:auth|identity|sys(?!\/(?:tools|wrapping|raw)\/))\//.test(path) ? 'settings' : 'data';
}

export const patch = command({
  name: 'patch',
  synopsis: 'Patch data, configuration, and secrets',
  help: `
Usage: {program} patch [options] PATH [DATA K=V...]

  Updates the given fields at a path and keeps the others. Data is given as
  for the "write" command.

  Change one field of a role:

      $ {program} patch pki/roles/example allow_localhost=false

  Read the value from stdin:

      $ echo "example.com" | {program} patch pki/roles/example allowed_domains=-
`,
  flags: forceFlag,
  output: ['field', 'format'],
  async run(call) {
    const path = dataPath(call, call.flags.force);
    const data = await keyValues(call.stdin, call.args.slice(1), 'Failed to parse K=V data');
    const client = await call.connect();
    return printWritten(call, path, client.patch(path, data));
  },
});
