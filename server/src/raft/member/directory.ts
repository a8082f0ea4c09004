/**
 * The files of a Raft cluster member in `<path>/raft` (docs/formats/raft-directory.md): etcd's data, and `member.json` with the
 * node's credentials and its copy of the registry, which is the cluster's list of nodes.
 */
import { hash } from 'node:crypto';
import { chmod, readdir, readFile, rename, rm, stat, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { codeOf, isObject, messageOf } from '@holdfast/api/values';
import type { Env } from '@holdfast/core/base/env';
import { Fault } from '@holdfast/core/base/refusal';
import { replaceFile, syncPath } from '../../process/durable-file.ts';
import { makeFolder } from '../../process/make-folder.ts';
import type { NodeObservation } from './claim.ts';
import type { Credentials } from './identity.ts';
import type { NodeLocation } from './location.ts';
import { asRegistry, type Registry } from './registry.ts';

export const STATE_FILE = 'member.json';
const DATA_FOLDER = 'etcd';
const OLD_DATA_FOLDER = 'etcd.old';

/**
 * The file begins with a SHA-256 and a second copy of the state, which is preferred while the hash matches. Version 0.2.0
 * preserves an outdated copy, but writes no space before the colon.
 */
const CHECKED_COPY = /^\{"checked" :"([0-9a-f]{64})([^"]*)"/;

/**
 * The `format` of an isolated copy, a directory that must not contact its original cluster. Version 0.2.0 would not keep it
 * isolated, and refuses this format.
 */
export const ISOLATED_FORMAT = 2;

export type MemberState = Credentials & {
  readonly format: 1 | typeof ISOLATED_FORMAT;
  /** The newest registry that this node has seen. */
  readonly registry: Registry;
  /** After a removal, the last registry with this node: `peers.json` can still make a cluster of its data. */
  readonly former?: Registry | undefined;
  /** While `peers.json` is there: the IDs in it, and the generation of the registry when this node first read it. */
  readonly recovery?: { readonly listed: readonly string[]; readonly generation: number } | undefined;
  /** The etcd member to which the data folder belongs, and whether it has ever served. */
  readonly data?: { readonly memberId: string; readonly served: boolean } | undefined;
  /** The address at which this directory last ran. */
  readonly place?: NodeLocation | undefined;
  /** The last observation of each other node, by pin. */
  readonly seen?: Readonly<Record<string, NodeObservation>> | undefined;
};

export async function hasMember(folder: string): Promise<boolean> {
  return exists(join(folder, STATE_FILE));
}

/** Removes the member from the folder. Its data is kept in `etcd.old`. */
export async function discardMember(folder: string): Promise<void> {
  await rm(join(folder, STATE_FILE), { force: true });
  // Delete `peers.json` too, because it was not meant for the next member.
  await rm(peersFile(folder), { force: true });
  await setDataAside(folder);
}

/**
 * Like `discardMember`, but deletes the data, which may be what filled the disk. Only for a member that never had the only copy
 * of anything.
 */
export async function deleteMember(folder: string): Promise<void> {
  await rm(dataFolder(folder), { recursive: true, force: true });
  await discardMember(folder);
  // The caller forgets the member next, so its files must not reappear after a power loss.
  if (await exists(folder)) await syncPath(folder);
}

/** Parses `member.json`. Throws Fault. */
export function parseState(text: string): MemberState {
  const [, sum, copy = ''] = CHECKED_COPY.exec(text) ?? [];
  let document: unknown;
  try {
    document = JSON.parse(
      sum === hash('sha256', copy) ? Buffer.from(copy, 'base64').toString() : withoutCopy(text),
    );
  } catch {
    // The parser's message quotes the text, which holds private keys.
    throw new Fault('it is not valid JSON');
  }
  if (!isObject(document) || (document['format'] !== 1 && document['format'] !== ISOLATED_FORMAT))
    throw new Fault('its format is unknown to this version');
  asRegistry(document['registry']);
  const { checked: _checked, ...state } = document;
  // Only nodes of the cluster write this format.
  return state as MemberState;
}

/** Formats `member.json`, with the checksummed second copy. */
export function stateText(state: MemberState): string {
  const plain = JSON.stringify(state);
  const copy = Buffer.from(plain).toString('base64');
  return `{"checked" :"${hash('sha256', copy)}${copy}",\n${plain.slice(1)}`;
}

/** The plain state is on the second line. Damage to the first may have left no valid JSON. */
function withoutCopy(text: string): string {
  return text.replace(/^.{100,}?,\n(?="\w+":)/s, '{');
}

export async function readState(folder: string): Promise<MemberState> {
  const path = join(folder, STATE_FILE);
  try {
    // Kubernetes opens every file of a volume to the pod's group. A file of another owner stays as it is.
    await chmod(path, 0o600).catch(() => undefined);
    return parseState(await readFile(path, 'utf8'));
  } catch (error) {
    throw new Fault(
      `cannot read ${path}: ${messageOf(error)}. If the other nodes have a quorum, empty this node's storage directory and join it again. If this is the last copy of the data, move the file away and use "operator migrate"`,
    );
  }
}

export async function writeState(folder: string, state: MemberState): Promise<void> {
  await makeFolder(folder, 0o700);
  await replaceFile(join(folder, STATE_FILE), stateText(state));
}

export function peersFile(folder: string): string {
  return join(folder, 'peers.json');
}

export function isolationFile(folder: string): string {
  return join(folder, 'isolated');
}

export function isIsolated(folder: string): Promise<boolean> {
  return exists(isolationFile(folder));
}

/** Marks the directory as an isolated copy. Only an operator deletes the marker file. */
export async function isolate(folder: string, reason: string): Promise<void> {
  await makeFolder(folder, 0o700);
  await writeFile(isolationFile(folder), `${reason}\n`, { mode: 0o600, flush: true });
  await syncPath(folder);
}

/** Isolates the directory if `findOriginal` returns evidence that it is a copy. */
export async function isolateIfCopy(
  { log }: Env,
  folder: string,
  findOriginal: () => Promise<string | undefined>,
): Promise<void> {
  const evidence = (await isIsolated(folder)) ? undefined : await findOriginal();
  if (evidence === undefined) return;
  await isolate(folder, evidence);
  log.named('storage.raft').write('warn', `the storage directory is a copy: ${evidence}`);
}

export function dataFolder(folder: string): string {
  return join(folder, DATA_FOLDER);
}

/** The files of etcd's write-ahead log, oldest first. Without any, etcd would start as a new member. */
export async function walFiles(data: string): Promise<readonly string[]> {
  const wal = join(data, 'member', 'wal');
  const names = (await exists(wal)) ? await readdir(wal) : [];
  return names
    .filter((name) => name.endsWith('.wal'))
    .sort()
    .map((name) => join(wal, name));
}

/** Moves etcd's data to `etcd.old`. Only the latest copy is kept. */
export async function setDataAside(folder: string): Promise<void> {
  if (!(await exists(dataFolder(folder)))) return;
  const old = join(folder, OLD_DATA_FOLDER);
  await rm(old, { recursive: true, force: true });
  await rename(dataFolder(folder), old);
  await syncPath(folder);
}

export function hasDataAside(folder: string): Promise<boolean> {
  return exists(join(folder, OLD_DATA_FOLDER));
}

/** Reports whether `path` exists. Only a file that is certainly absent counts as absent. */
export async function exists(path: string): Promise<boolean> {
  try {
    await stat(path);
    return true;
  } catch (error) {
    if (codeOf(error) === 'ENOENT') return false;
    throw error;
  }
}
