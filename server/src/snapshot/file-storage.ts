/**
 * Packs the directory of Vault's `file` storage as a snapshot, without decrypting it. The entry `a/b` is the file `a/_b`: JSON with
 * the ciphertext in `Value`. It is for the CLI: the files are small and many, so it reads them synchronously.
 */
import { readdirSync, readFileSync, statSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { isObject, messageOf } from '@holdfast/api/values';
import { type Bytes, EMPTY, fromBase64 } from '@holdfast/core/base/bytes';
import { badRequest, Refusal } from '@holdfast/core/base/refusal';
import {
  encodeMessages,
  FOREIGN_MESSAGE_BYTES_MAX,
  type Message,
} from '@holdfast/core/storage/archive/message';
import { compareKeys } from '@holdfast/core/storage/engine/key-order';
import { SNAPSHOT_ID } from './open.ts';
import { type PackedFile, packSnapshot } from './pack.ts';

const PIECE_BYTES = 256 * 1024;
/** A file system has this directory at its top level, and only root may read it. */
const LOST_AND_FOUND = 'lost+found/';

/** Packs the directory. Throws a Refusal with the cause for any other directory, and for a file that is unreadable or damaged. */
export async function packFileStorage(directory: string): Promise<PackedFile> {
  await mustBeFileStorage(directory);
  const archive = {
    state: piecesOf(entriesBelow(directory, '')),
    summary: () => ({ index: 0, term: 0 }),
    seal: () => EMPTY,
  };
  return packSnapshot(archive, undefined, SNAPSHOT_ID.files).catch((error: unknown) => {
    if (!(error instanceof Refusal && error.status === 507)) throw error;
    throw badRequest(`${tmpdir()} has no room for a copy of the storage: set TMPDIR to another directory`);
  });
}

/** The ciphertext in an entry's file. Undefined if the file is truncated or is not an entry. */
export function valueInFile(content: string): Bytes | undefined {
  try {
    const entry: unknown = JSON.parse(content);
    const value = isObject(entry) ? entry['Value'] : undefined;
    if (value === null) return EMPTY;
    return typeof value === 'string' ? fromBase64(value) : undefined;
  } catch {
    return undefined;
  }
}

async function mustBeFileStorage(directory: string): Promise<void> {
  const names = readOrRefuse(() => readdirSync(directory));
  const save = 'run "operator raft snapshot save" against its server, and restore that file';
  // Before the test for file storage: a migration to Raft in place leaves the old files beside the current data.
  if (names.includes('vault.db'))
    throw badRequest(`${directory} is the Raft storage of Vault or OpenBao: ${save}`);
  if (names.includes('core') && readOrRefuse(() => readdirSync(join(directory, 'core'))).includes('_keyring'))
    return;
  // Not a static import: it loads the storage engines.
  const { STORE_FOLDERS } = await import('../storage/embedded.ts');
  if (STORE_FOLDERS.some((name) => names.includes(name)))
    throw badRequest(`${directory} is the storage of Holdfast: ${save}`);
  throw badRequest(`${directory} is not the file storage of an initialized Vault: it has no core/_keyring`);
}

/** Yields the storage entries under `directory`, in key order. */
function* entriesBelow(directory: string, prefix: string): Generator<Message> {
  const keys = readOrRefuse(() =>
    readdirSync(directory, { withFileTypes: true }).flatMap((found) => {
      const target = found.isSymbolicLink() ? statSync(join(directory, found.name)) : found;
      if (target.isDirectory()) return [`${found.name}/`];
      return target.isFile() && found.name.startsWith('_') ? [found.name.slice(1)] : [];
    }),
  );
  for (const key of keys.sort(compareKeys)) {
    const name = prefix + key;
    if (name === LOST_AND_FOUND) continue;
    if (key.endsWith('/')) yield* entriesBelow(join(directory, key), name);
    else yield { name, value: valueAt(join(directory, `_${key}`)) };
  }
}

function valueAt(path: string): Bytes {
  if (readOrRefuse(() => statSync(path)).size > FOREIGN_MESSAGE_BYTES_MAX)
    throw badRequest(`${path} is larger than ${FOREIGN_MESSAGE_BYTES_MAX >> 20} MiB`);
  const value = valueInFile(readOrRefuse(() => readFileSync(path, 'latin1')));
  if (value !== undefined) return value;
  throw badRequest(
    `${path} is truncated or damaged: stop Vault and copy the file again, or delete it if Vault cannot read it either`,
  );
}

async function* piecesOf(entries: Iterable<Message>): AsyncGenerator<Bytes> {
  const batch: Message[] = [];
  let bytes = 0;
  for (const entry of entries) {
    batch.push(entry);
    bytes += entry.name.length + entry.value.length;
    if (bytes < PIECE_BYTES) continue;
    yield encodeMessages(batch.splice(0));
    bytes = 0;
  }
  yield encodeMessages(batch);
}

function readOrRefuse<T>(read: () => T): T {
  try {
    return read();
  } catch (error) {
    throw badRequest(
      `cannot read the storage (${messageOf(error)}): stop Vault, and run this command as its user`,
    );
  }
}
