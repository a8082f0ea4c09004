/** The commands that list keys. */

import { exactly } from '../../arguments.ts';
import { sanitizePath } from '../../client/address.ts';
import type { Call } from '../../command.ts';
import { command } from '../../command.ts';
import { Failure, orFail } from '../../failure.ts';
import { printListed, scanFlags, scanQuery } from '../list.ts';
import { snapshotFlag, snapshotQuery } from '../recover/snapshot-flag.ts';
import { locate, mountFlag } from './mount.ts';

export const kvList = command({
  name: 'kv list',
  synopsis: 'List data or secrets',
  help: `
Usage: {program} kv list [options] PATH

  Lists the keys under a path. With -mount, PATH is optional.

      $ {program} kv list -mount=secret my-app/
      $ {program} kv list secret/my-app/
`,
  flags: { ...mountFlag, ...snapshotFlag },
  flagsTitle: 'Common Options',
  output: ['format'],
  async run(call) {
    const { client, path, snapshot } = await listedFolder(call);
    const secret = await orFail(`Error listing ${path}`, client.list(path, snapshot));
    if (
      secret !== undefined &&
      secret.wrapInfo === undefined &&
      secret.data === undefined &&
      call.terminal.format === 'table'
    ) {
      throw new Failure(2, `No value found at ${path}`);
    }
    return printListed(call, path, secret);
  },
});

/** Connects, and finds the API path that lists the folder of the arguments. */
async function listedFolder(call: Call<typeof mountFlag & typeof snapshotFlag>) {
  const whole = call.args.length === 0 && call.flags.mount !== '';
  const key = sanitizePath(whole ? '' : exactly(1, call.args));
  const client = await call.connect();
  const snapshot = snapshotQuery(call.flags);
  const location = await locate(client, call.flags.mount, key, snapshot);
  const path = location.path('metadata');
  return { client, path, snapshot };
}

export const kvScan = command({
  name: 'kv scan',
  synopsis: 'List secrets recursively',
  help: `
Usage: {program} kv scan [options] PATH

  Lists the keys under a path and all its folders. With -mount, PATH is
  optional. The token needs the capability "scan".

      $ {program} kv scan -mount=secret
`,
  flags: { ...mountFlag, ...scanFlags },
  flagsTitle: 'Common Options',
  output: ['format'],
  async run(call) {
    const { client, path } = await listedFolder(call);
    const secret = await orFail(`Error scanning ${path}`, client.scan(path, scanQuery(call.flags)));
    return printListed(call, path, secret);
  },
});
