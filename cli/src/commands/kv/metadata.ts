/** The commands for the metadata of a key, which only KV version 2 has. */

import { exactly } from '../../arguments.ts';
import { sanitizePath } from '../../client/address.ts';
import type { Call } from '../../command.ts';
import { command, group } from '../../command.ts';
import { Failure, orFail } from '../../failure.ts';
import { durationText } from '../../flags/duration.ts';
import { type FlagValues, flags } from '../../flags/flag.ts';
import { printSecret } from '../../output/print.ts';
import { isMap, mapOf, type Tree } from '../../output/tree.ts';
import { printWritten } from '../write.ts';
import { locate, mountFlag } from './mount.ts';
import { printHeaded, printPath } from './print.ts';

export const kvMetadata = group({
  name: 'kv metadata',
  synopsis: "Interact with Vault's Key-Value storage",
  help: `
Usage: {program} kv metadata <subcommand> [options] [args]

  Manages the metadata of a key in KV version 2: its versions and its
  settings.

      $ {program} kv metadata put -mount=secret -max-versions=5 foo
      $ {program} kv metadata get -mount=secret foo

  Delete a key with all its versions:

      $ {program} kv metadata delete -mount=secret foo
`,
});

const settingFlags = flags({
  'cas-required': {
    kind: 'optional-bool',
    usage: "Require check-and-set (-cas) on every write to the key. If false, the engine's setting applies.",
  },
  'custom-metadata': {
    kind: 'map',
    usage: 'Custom metadata as key=value, shared by all versions; may be given several times.',
  },
  'delete-version-after': {
    kind: 'duration',
    default: -1,
    usage:
      'Time after which a version is deleted, such as "30s" or "3h25m19s". The default is the ' +
      "engine's setting.",
  },
  'max-versions': {
    kind: 'int',
    default: -1,
    usage: "Number of versions to keep. The default is the engine's setting.",
  },
  'metadata-cas': {
    kind: 'int',
    default: -1,
    usage: 'Write only if this is the current_metadata_version of the key.',
  },
  'metadata-cas-required': {
    kind: 'optional-bool',
    usage: 'Require -metadata-cas on every write of the metadata.',
  },
});

/** The settings that were given, as the API names them; custom metadata is left to the caller. */
function givenSettings(values: FlagValues<typeof settingFlags>): Record<string, Tree> {
  const settings: Record<string, Tree> = {};
  if (values['max-versions'] >= 0) settings['max_versions'] = values['max-versions'];
  const after = values['delete-version-after'];
  if (after >= 0) settings['delete_version_after'] = durationText(after);
  if (values['cas-required'] !== undefined) settings['cas_required'] = values['cas-required'];
  if (values['metadata-cas'] >= 0) settings['metadata_cas'] = values['metadata-cas'];
  const isRequired = values['metadata-cas-required'];
  if (isRequired !== undefined) settings['metadata_cas_required'] = isRequired;
  return settings;
}

export const kvMetadataGet = command({
  name: 'kv metadata get',
  synopsis: 'Retrieves key metadata from the KV store',
  help: `
Usage: {program} kv metadata get [options] KEY

  Shows the settings of a key and when each version was created and deleted.
  Secret values are not shown.

      $ {program} kv metadata get -mount=secret foo
      $ {program} kv metadata get secret/foo
`,
  flags: mountFlag,
  flagsTitle: 'Common Options',
  output: ['format'],
  async run(call) {
    const { client, path } = await locateMetadata(call);
    const secret = await orFail(`Error reading ${path}`, client.read(path));
    if (secret === undefined) throw new Failure(2, `No value found at ${path}`);
    if (secret.wrapInfo !== undefined || call.terminal.format !== 'table')
      return printSecret(call.terminal, secret);
    const versions = secret.data?.get('versions');
    if (!isMap(versions)) {
      call.terminal.error(`No value found at ${path}`);
      printSecret(call.terminal, secret);
      return 2;
    }
    const settings = new Map([...(secret.data ?? [])].filter(([name]) => name !== 'versions'));
    printPath(call.terminal, path, 'Metadata Path');
    printHeaded(call.terminal, 'Metadata', settings);
    for (const number of [...versions.keys()].map(Number).sort((a, b) => a - b)) {
      call.terminal.output('');
      printHeaded(call.terminal, `Version ${number}`, mapOf(versions.get(String(number))));
    }
    return 0;
  },
});

export const kvMetadataPut = command({
  name: 'kv metadata put',
  synopsis: 'Sets or updates key settings in the KV store',
  help: `
Usage: {program} kv metadata put [options] KEY

  Sets the metadata of a key. If the key does not exist, it is created without
  any version.

      $ {program} kv metadata put -mount=secret -max-versions=5 foo
      $ {program} kv metadata put -mount=secret -delete-version-after=3h25m19s foo
      $ {program} kv metadata put -mount=secret -cas-required foo

  Custom metadata given here replaces all existing custom metadata:

      $ {program} kv metadata put -mount=secret -custom-metadata=owner=me foo
`,
  flags: { ...settingFlags, ...mountFlag },
  flagsTitle: 'Common Options',
  output: ['format'],
  async run(call) {
    const { client, path } = await locateMetadata(call);
    const custom = call.flags['custom-metadata'];
    const body = { ...givenSettings(call.flags), ...(custom.size > 0 ? { custom_metadata: custom } : {}) };
    return printWritten(call, path, client.write(path, body));
  },
});

export const kvMetadataPatch = command({
  name: 'kv metadata patch',
  synopsis: 'Patches key settings in the KV store',
  help: `
Usage: {program} kv metadata patch [options] KEY

  Updates the given settings of a key and keeps the others.

      $ {program} kv metadata patch -mount=secret -max-versions=5 foo

  Add one custom metadata key and remove another:

      $ {program} kv metadata patch -mount=secret \\
          -custom-metadata=owner=me -remove-custom-metadata=ticket foo
`,
  flags: {
    ...settingFlags,
    ...mountFlag,
    'remove-custom-metadata': {
      kind: 'list',
      usage: 'Custom metadata to remove; may be given several times.',
    },
  },
  flagsTitle: 'Common Options',
  output: ['format'],
  async run(call) {
    const { client, path } = await locateMetadata(call);
    const removed = call.flags['remove-custom-metadata'].map((name): [string, Tree] => [name, null]);
    const custom = new Map<string, Tree>([...call.flags['custom-metadata'], ...removed]);
    return printWritten(
      call,
      path,
      client.patch(path, { ...givenSettings(call.flags), custom_metadata: custom }),
    );
  },
});

export const kvMetadataDelete = command({
  name: 'kv metadata delete',
  synopsis: 'Deletes all versions and metadata for a key in the KV store',
  help: `
Usage: {program} kv metadata delete [options] PATH

  Permanently removes a key with all its versions and metadata.

      $ {program} kv metadata delete -mount=secret foo
      $ {program} kv metadata delete secret/foo
`,
  flags: mountFlag,
  flagsTitle: 'Common Options',
  async run(call) {
    const { client, path } = await locateMetadata(call);
    await orFail(`Error deleting ${path}`, client.delete(path));
    call.terminal.output(`Success! Data deleted (if it existed) at: ${path}`);
  },
});

/** Connects, and finds the API path of the metadata of the key in the arguments. Throws Failure for KV version 1. */
async function locateMetadata(call: Call<typeof mountFlag>) {
  const key = sanitizePath(exactly(1, call.args));
  const client = await call.connect();
  const location = await locate(client, call.flags.mount, key);
  if (!location.versioned) throw new Failure(1, 'Metadata not supported on KV Version 1');
  return { client, path: location.path('metadata') };
}
