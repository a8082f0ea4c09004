/** The commands that list any path. */

import { exactly } from '../arguments.ts';
import { sanitizePath } from '../client/address.ts';
import { listKeys, type Secret } from '../client/secret.ts';
import { type BaseCall, command, type ExitCode } from '../command.ts';
import { Failure, orFail } from '../failure.ts';
import { type FlagValues, flags } from '../flags/flag.ts';
import { printList, printSecret, printTree } from '../output/print.ts';
import { snapshotFlag, snapshotQuery } from './recover/snapshot-flag.ts';

export const list = command({
  name: 'list',
  synopsis: 'List data or secrets',
  help: `
Usage: {program} list [options] PATH

  Lists the keys under a path. Not every path supports listing.

  List the keys under "my-app":

      $ {program} list cubbyhole/my-app/

  List the users of the userpass auth method:

      $ {program} list auth/userpass/users
`,
  flags: snapshotFlag,
  output: ['detailed', 'format'],
  async run(call) {
    const path = sanitizePath(exactly(1, call.args));
    const client = await call.connect();
    const secret = await orFail(`Error listing ${path}`, client.list(path, snapshotQuery(call.flags)));
    return printListed(call, path, secret);
  },
});

/** Prints the keys of a list response, or why there are none, with exit code 2. */
export function printListed(call: BaseCall, path: string, secret: Secret | undefined): ExitCode {
  if (secret?.wrapInfo !== undefined && secret.wrapInfo.ttl !== 0) return printSecret(call.terminal, secret);
  const keys = listKeys(secret);
  if (call.terminal.format !== 'table' && keys === undefined) {
    printTree(call.terminal, {});
    return 2;
  }
  if (secret === undefined) throw new Failure(2, `No value found at ${path}`);
  if (secret.data === undefined) return printSecret(call.terminal, secret);
  if (keys === undefined) throw new Failure(2, `No entries found at ${path}`);
  return printList(call.terminal, secret);
}

export const scanFlags = flags({
  after: { kind: 'string', usage: 'Start after this key, which need not exist.' },
  limit: { kind: 'int', usage: 'Maximum number of keys. The default is all.' },
  ...snapshotFlag,
});

export const scan = command({
  name: 'scan',
  synopsis: 'List secrets recursively',
  help: `
Usage: {program} scan [options] PATH

  Lists the keys under a path of a KV mount and all its folders. The token
  needs the capability "scan".

      $ {program} scan secret/metadata/
`,
  flags: scanFlags,
  output: ['detailed', 'format'],
  async run(call) {
    const path = sanitizePath(exactly(1, call.args));
    const client = await call.connect();
    const secret = await orFail(`Error scanning ${path}`, client.scan(path, scanQuery(call.flags)));
    return printListed(call, path, secret);
  },
});

export function scanQuery(values: FlagValues<typeof scanFlags>) {
  const { after, limit } = values;
  return {
    ...snapshotQuery(values),
    ...(after !== '' && { after }),
    ...(limit > 0 && { limit: String(limit) }),
  };
}
