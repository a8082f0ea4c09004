/** The commands that write a new version of a key. */

import { sanitizePath } from '../../client/address.ts';
import type { Client } from '../../client/client.ts';
import { ApiError } from '../../client/errors.ts';
import type { Secret } from '../../client/secret.ts';
import { type BaseCall, command } from '../../command.ts';
import { Failure, orFail } from '../../failure.ts';
import { keyValues } from '../../input/key-values.ts';
import { isMap, type Tree, type TreeMap, textOf } from '../../output/tree.ts';
import { printWritten } from '../write.ts';
import { locate, mountFlag } from './mount.ts';
import { printVersion } from './print.ts';

export const kvPut = command({
  name: 'kv put',
  synopsis: 'Sets or updates data in the KV store',
  help: `
Usage: {program} kv put [options] KEY [DATA]

  Writes a secret. Replaces all of its data; use "kv patch" to update
  individual fields. Data is given as for the "write" command: key=value,
  key=@file, key=-, @file or "-".

      $ {program} kv put -mount=secret foo bar=baz
      $ {program} kv put secret/foo bar=baz
      $ {program} kv put -mount=secret foo @data.json
      $ echo "abcd1234" | {program} kv put -mount=secret foo bar=-

  Write only if the key is still at version 1:

      $ {program} kv put -mount=secret -cas=1 foo bar=baz
`,
  flags: {
    cas: {
      kind: 'int',
      default: -1,
      usage: 'Check-and-set: write only if the key is at this version; 0 means that it must not exist.',
    },
    ...mountFlag,
  },
  flagsTitle: 'Common Options',
  output: ['field', 'format'],
  async run(call) {
    if (call.args.length < 1) throw new Failure(1, 'Not enough arguments (expected >1, got 0)');
    if (call.args.length === 1) throw new Failure(1, 'Must supply data');
    const client = await call.connect();
    const data = await keyValues(call.stdin, call.args.slice(1), 'Failed to parse K=V data');
    const location = await locate(client, call.flags.mount, sanitizePath(call.args[0] ?? ''));
    const path = location.path('data');
    const options = call.flags.cas > -1 ? { cas: call.flags.cas } : {};
    if (!location.versioned) return printWritten(call, path, client.write(path, data));
    const print = (secret: Secret) => printVersion(call, path, secret);
    return printWritten(call, path, client.write(path, { data, options }), { print });
  },
});

export const kvPatch = command({
  name: 'kv patch',
  synopsis: 'Sets or updates data in the KV store without overwriting',
  help: `
Usage: {program} kv patch [options] KEY [DATA]

  Updates the given fields of a secret, keeps the others, and creates a new
  version. Requires KV version 2. Data is given as for "kv put".

      $ {program} kv patch -mount=secret foo bar=baz
      $ {program} kv patch secret/foo bar=baz

  Remove a field:

      $ {program} kv patch -mount=secret -remove-data=bar foo

  The change is sent as an HTTP PATCH. If the policy does not allow that, the
  command reads the secret, updates it locally and writes it back. Use
  -method=patch or -method=rw to force one method.
`,
  flags: {
    cas: {
      kind: 'int',
      usage: 'Check-and-set: update only if the key is at this version; 0 allows any version.',
    },
    method: { kind: 'string', usage: 'Update method: "patch" (HTTP PATCH) or "rw" (read, modify, write).' },
    'remove-data': { kind: 'list', usage: 'Field to remove; may be given several times.' },
    ...mountFlag,
  },
  flagsTitle: 'Common Options',
  output: ['field', 'format'],
  async run(call) {
    if (call.args.length < 1) throw new Failure(1, 'Not enough arguments (expected >1, got 0)');
    const removed = call.flags['remove-data'];
    if (removed.length === 0 && call.args.length === 1) throw new Failure(1, 'Must supply data');
    const client = await call.connect();
    const given = await keyValues(call.stdin, call.args.slice(1), 'Failed to parse K=V data');
    const location = await locate(client, call.flags.mount, sanitizePath(call.args[0] ?? ''));
    if (!location.versioned) throw new Failure(2, 'K/V engine mount must be version 2 for patch support');
    const path = location.path('data');
    // A null in a merge patch removes the field.
    const change = new Map<string, Tree>([...given, ...removed.map((name) => [name, null] as const)]);
    const secret = await send(call, client, path, change, call.flags.method, call.flags.cas);
    if (secret !== undefined) return printVersion(call, path, secret);
    if (call.terminal.format === 'table') call.terminal.output(`Success! Data written to: ${path}`);
    return 0;
  },
});

async function send(
  call: BaseCall,
  client: Client,
  path: string,
  change: TreeMap,
  method: string,
  cas: number,
): Promise<Secret | undefined> {
  if (method === 'rw') return readThenWrite(client, path, change, cas);
  if (method !== 'patch' && method !== '') {
    throw new Failure(2, `Unsupported method provided to -method flag: ${method}`);
  }
  try {
    return await client.patch(path, { data: change, options: cas > 0 ? { cas } : {} });
  } catch (error) {
    if (!(error instanceof ApiError)) throw error;
    const refused = method === '' && (error.status === 403 || error.status === 405);
    if (!refused) throw new Failure(2, `Error writing data to ${path}: ${error.message}`);
    const secret = await readThenWrite(client, path, change, cas);
    if (error.status === 403) {
      call.terminal.warn(
        `Data was written to ${path} but we recommend that you add the "patch" capability to your ACL policy in order to use HTTP PATCH in the future.`,
      );
    }
    return secret;
  }
}

async function readThenWrite(
  client: Client,
  path: string,
  change: TreeMap,
  expected: number,
): Promise<Secret | undefined> {
  const existing = await readExisting(client.forPreflight(), path, 'patch');
  const data = new Map([...existingData(existing, path, 'patch'), ...change]);
  for (const [name, value] of change) if (value === null) data.delete(name);
  const cas = existing.metadata.get('version') ?? null;
  if (expected > 0 && cas !== expected)
    throw new Failure(
      2,
      `Error writing data to ${path}: check-and-set parameter did not match the current version`,
    );
  return orFail(`Error writing data to ${path}`, client.write(path, { data, options: { cas } }));
}

export const kvRollback = command({
  name: 'kv rollback',
  synopsis: 'Rolls back to a previous version of data',
  help: `
Usage: {program} kv rollback [options] KEY

  Writes the data of an older version as a new version. For example, if
  version 5 is current, rolling back to 2 creates version 6 with the data of
  version 2. Requires KV version 2.

      $ {program} kv rollback -mount=secret -version=2 foo
      $ {program} kv rollback -version=2 secret/foo
`,
  flags: {
    ...mountFlag,
    version: { kind: 'int', usage: 'Version to roll back to.' },
  },
  flagsTitle: 'Common Options',
  output: ['format'],
  async run(call) {
    const { version } = call.flags;
    if (call.args.length !== 1)
      throw new Failure(1, `Invalid number of arguments (expected 1, got ${call.args.length})`);
    if (!call.given.has('version')) throw new Failure(1, 'Version flag must be specified');
    if (version <= 0) throw new Failure(1, `Invalid value ${version} for the version flag`);
    const client = await call.connect();
    const location = await locate(client, call.flags.mount, sanitizePath(call.args[0] ?? ''));
    if (!location.versioned) throw new Failure(2, 'K/V engine mount must be version 2 for rollback support');
    const path = location.path('data');
    const preflight = client.forPreflight();
    const current = await readExisting(preflight, path, 'rollback');
    const wanted = await readExisting(preflight, path, 'rollback', version);
    if (textOf(wanted.metadata.get('deletion_time')) !== '') {
      throw new Failure(2, 'Cannot roll back to a version that has been deleted');
    }
    if (wanted.metadata.get('destroyed') === true) {
      throw new Failure(2, 'Cannot roll back to a version that has been destroyed');
    }
    const data = existingData(wanted, path, 'rollback');
    const cas = current.metadata.get('version') ?? null;
    return printWritten(call, path, client.write(path, { data, options: { cas } }));
  },
});

type ExistingVersion = { readonly metadata: TreeMap; readonly data: Tree };

/** Reads a version of a secret. `action` is "patch" or "rollback", for error messages. Throws Failure 2 when there is no metadata. */
async function readExisting(
  client: Client,
  path: string,
  action: string,
  version: number | undefined = undefined,
): Promise<ExistingVersion> {
  const query = version === undefined ? {} : { version: String(version) };
  const secret = await orFail(`Error doing pre-read at ${path}`, client.read(path, query));
  if (secret?.data === undefined) throw new Failure(2, `No value found at ${path}`);
  const metadata = secret.data.get('metadata') ?? null;
  if (metadata === null)
    throw new Failure(2, `No metadata found at ${path}; ${action} only works on existing data`);
  if (!isMap(metadata))
    throw new Failure(2, `Metadata found at ${path} is not the expected type (JSON object)`);
  return { metadata, data: secret.data.get('data') ?? null };
}

/** Returns the version's data. Throws Failure 2 if it was deleted or destroyed. */
function existingData({ data }: ExistingVersion, path: string, action: string): TreeMap {
  if (data === null) throw new Failure(2, `No data found at ${path}; ${action} only works on existing data`);
  if (!isMap(data)) throw new Failure(2, `Data found at ${path} is not the expected type (JSON object)`);
  return data;
}
