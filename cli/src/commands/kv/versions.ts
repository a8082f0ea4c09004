/** The commands that delete, undelete and destroy versions of a key. */

import { exactly } from '../../arguments.ts';
import { sanitizePath } from '../../client/address.ts';
import { type Call, command, type ExitCode } from '../../command.ts';
import { Failure } from '../../failure.ts';
import { flags } from '../../flags/flag.ts';
import { DELETING, printWritten } from '../write.ts';
import { locate, mountFlag } from './mount.ts';

const versionsFlag = flags({
  versions: {
    kind: 'list',
    usage: 'Comma-separated version numbers; may be given several times.',
  },
});

const versionFlags = { ...mountFlag, ...versionsFlag };

/** Parses version numbers. `3,4` and `3` `4` are equivalent. */
function versionNumbers(given: readonly string[]): readonly string[] {
  return given
    .flatMap((text) => text.split(',').map((number) => number.trim()))
    .filter((number) => number !== '');
}

/** Sends the versions to the `undelete` or `destroy` endpoint. */
async function actOnVersions(
  call: Call<typeof versionFlags>,
  branch: 'undelete' | 'destroy',
): Promise<ExitCode> {
  const key = sanitizePath(exactly(1, call.args));
  if (call.flags.versions.length === 0) {
    throw new Failure(
      1,
      `No versions provided, use the "-versions" flag to specify the version to ${branch}.`,
    );
  }
  const client = await call.connect();
  const location = await locate(client, call.flags.mount, key);
  if (!location.versioned) {
    throw new Failure(
      1,
      `${branch.slice(0, 1).toUpperCase()}${branch.slice(1)} not supported on KV Version 1`,
    );
  }
  const path = location.path(branch);
  return printWritten(call, path, client.write(path, { versions: versionNumbers(call.flags.versions) }));
}

export const kvDelete = command({
  name: 'kv delete',
  synopsis: 'Deletes versions in the KV store',
  help: `
Usage: {program} kv delete [options] PATH

  Soft-deletes the current version of a key, or the versions in -versions. "kv
  undelete" brings them back. KV version 1 deletes the key permanently.

      $ {program} kv delete -mount=secret foo
      $ {program} kv delete -mount=secret -versions=3 foo

  "kv metadata delete" removes a key with all its versions.
`,
  flags: versionFlags,
  flagsTitle: 'Common Options',
  output: ['field', 'format'],
  async run(call) {
    const key = sanitizePath(exactly(1, call.args));
    const client = await call.connect();
    const location = await locate(client, call.flags.mount, key);
    const path = location.path('data');
    const versions = versionNumbers(call.flags.versions);
    const deleted =
      location.versioned && versions.length > 0
        ? client.write(location.path('delete'), { versions })
        : client.delete(path);
    return printWritten(call, path, deleted, { texts: DELETING });
  },
});

export const kvUndelete = command({
  name: 'kv undelete',
  synopsis: 'Undeletes versions in the KV store',
  help: `
Usage: {program} kv undelete [options] KEY

  Restores soft-deleted versions. Destroyed versions cannot be restored.

      $ {program} kv undelete -mount=secret -versions=3 foo
      $ {program} kv undelete -versions=3 secret/foo
`,
  flags: versionFlags,
  flagsTitle: 'Common Options',
  output: ['format'],
  run: (call) => actOnVersions(call, 'undelete'),
});

export const kvDestroy = command({
  name: 'kv destroy',
  synopsis: 'Permanently removes one or more versions in the KV store',
  help: `
Usage: {program} kv destroy [options] KEY

  Permanently removes the data of the given versions. Does nothing if the key
  does not exist.

      $ {program} kv destroy -mount=secret -versions=3 foo
      $ {program} kv destroy -versions=3 secret/foo
`,
  flags: versionFlags,
  flagsTitle: 'Common Options',
  output: ['format'],
  run: (call) => actOnVersions(call, 'destroy'),
});
