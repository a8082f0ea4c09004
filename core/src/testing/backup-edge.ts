/** The host operations of backups, in memory. */
import assert from 'node:assert/strict';
import type { BackupEdge, Destination } from '../backup/deps.ts';
import { type Bytes, concat, fromBase64, text, toBase64, utf8 } from '../base/bytes.ts';
import { memoryFile } from '../convert/source/testing/vault.ts';
import { memoryEngine } from '../storage/engine/memory.ts';

const unused = () => assert.fail('the test does not expect this operation of the host');

export const NO_BACKUP_EDGE: BackupEdge = {
  suggestedDirectory: '',
  destination: unused,
  pack: unused,
  unpack: unused,
  readRequest: unused,
  scratch: unused,
  scratchFile: unused,
};

/** Has only scratch space. `counter.scratches` is the number of its files and storages that exist. */
export function scratchEdge(counter: { scratches: number }): BackupEdge {
  const counted = <T>(scratch: T) => {
    counter.scratches += 1;
    return { ...scratch, discard: async () => void counter.scratches-- };
  };
  return {
    ...NO_BACKUP_EDGE,
    scratch: async () => counted({ engine: memoryEngine() }),
    scratchFile: () => memoryFile().then(counted),
  };
}

/** Stores backups, of which it keeps only the lengths: in `filesAt` the path prefix of a destination. */
export function storingEdge(filesAt: (pathPrefix: string) => Map<string, number>): BackupEdge {
  return {
    ...NO_BACKUP_EDGE,
    async destination({ path_prefix }) {
      const files = filesAt(path_prefix);
      return {
        parallel: 1,
        list: async (prefix, after) => pageOf(files, prefix, after),
        put: async (name, { length }) => void files.set(name, length),
        delete: async (name) => void files.delete(name),
        async *get({ bytes }) {
          yield new Uint8Array(bytes);
        },
      };
    },
    async pack({ state }) {
      const bytes = await Array.fromAsync(state);
      return { bytes, length: bytes.length, discard: async () => undefined };
    },
  };
}

/** A page of `Destination.list`, of files with these sizes. */
export function pageOf(
  sizes: Iterable<readonly [string, number]>,
  prefix: string,
  after: string,
  pageFiles = 1000,
): Awaited<ReturnType<Destination['list']>> {
  const files = [...sizes]
    .flatMap(([name, bytes]) => (name.startsWith(prefix) && name > after ? { name, bytes } : []))
    .sort((a, b) => (a.name < b.name ? -1 : 1));
  return { files: files.slice(0, pageFiles), isTruncated: files.length > pageFiles };
}

/** The sums of a file in memory. They cover nothing, so only its encryption and its Merkle root detect damage. */
const SUMS = utf8('checksums');
const NEWLINE = 10;

/** Packs archives in memory. A file is a line of JSON with its lock and its sealed checksums, and then the state. */
export const MEMORY_ARCHIVES: Pick<BackupEdge, 'pack' | 'unpack'> = {
  async pack(archive) {
    const state = await Array.fromAsync(archive.state);
    const head = { lock: archive.summary().lock, sealed: toBase64(archive.seal(SUMS)) };
    const file = concat(utf8(`${JSON.stringify(head)}\n`), ...state);
    return { length: file.length, bytes: [file], discard: async () => undefined };
  },
  unpack(bytes) {
    let opened: Promise<{ lock: unknown; sealed: string; state: Bytes }> | undefined;
    const open = () =>
      (opened ??= Array.fromAsync(bytes).then((pieces) => {
        const file = concat(...pieces);
        const end = file.indexOf(NEWLINE);
        return { ...JSON.parse(text(file.subarray(0, end))), state: file.subarray(end + 1) };
      }));
    return {
      lock: async () => (await open()).lock,
      async read(take) {
        const { sealed, state } = await open();
        const pieces = async function* () {
          yield state;
        };
        return { taken: await take(pieces()), sums: SUMS, sealedSums: fromBase64(sealed) ?? assert.fail() };
      },
    };
  },
};
