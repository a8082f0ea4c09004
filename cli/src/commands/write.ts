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
    const stdin = call.nonInteractive ? undefined : call.host.stdin;
    const data = await keyValues(stdin, call.args.slice(1), 'Failed to parse K=V data', contentAt(path));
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

/** Prints the response to a write, or a success message when it has no body. */
export async function printWritten(
  call: BaseCall,
  path: string,
  written: Promise<Secret | undefined>,
  done: string = `Success! Data written to: ${path}`,
  failed: string = `Error writing data to ${path}`,
): Promise<ExitCode> {
  let secret: Secret | undefined;
  try {
    secret = await written;
  } catch (error) {
    return printRefused(call, failed, error);
  }
  if (secret === undefined) {
    if (call.terminal.format === 'table') call.terminal.output(done);
    return 0;
  }
  return printSecretOrField(call, secret);
}

/** Prints why a write failed, and any warnings of a 404. Rethrows an error that is not a server response. */
export function printRefused(call: BaseCall, failed: string, error: unknown): ExitCode {
  if (!(error instanceof RequestError)) throw error;
  call.terminal.error(`${failed}: ${error.message}`);
  if (error instanceof ApiError && error.status === 404) {
    const errorSecret = secretOfError(error);
    if (hasContent(errorSecret)) printSecret(call.terminal, errorSecret);
  }
  return 2;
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
    const stdin = call.nonInteractive ? undefined : call.host.stdin;
    const data = await keyValues(stdin, call.args.slice(1), 'Failed to parse K=V data');
    const client = await call.connect();
    return printWritten(call, path, client.patch(path, data));
  },
});
