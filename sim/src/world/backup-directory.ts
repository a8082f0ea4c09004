/** A directory of backup files in memory, which all clusters of a world share. */
import type { BackupEdge, Destination } from '@holdfast/core/backup/deps';
import { type Bytes, concat, utf8 } from '@holdfast/core/base/bytes';
import { Fault } from '@holdfast/core/base/refusal';
import { memoryFile } from '@holdfast/core/convert/source/testing/vault';
import { memoryEngine } from '@holdfast/core/storage/engine/memory';

export type FileAccess = { readonly action: 'write' | 'read' | 'delete'; readonly name: string };

const SUMS = utf8('checksums');

export class BackupDirectory {
  readonly #files = new Map<string, Bytes>();

  /** The backup I/O of one cluster. A file is the length of its sealed checksums, then those, and then the state. */
  edge(accessed: (access: FileAccess) => void): BackupEdge {
    return {
      suggestedDirectory: '',
      destination: async () => this.destination(accessed),
      async pack(archive) {
        const state = await Array.fromAsync(archive.state);
        const sealed = archive.seal(SUMS);
        const file = concat(Uint8Array.of(sealed.length), sealed, ...state);
        return { length: file.length, bytes: [file], discard: async () => undefined };
      },
      unpack: (bytes) => ({
        async read(take) {
          const file = concat(...(await Array.fromAsync(bytes)));
          const end = 1 + (file[0] ?? 0);
          const state = async function* () {
            yield file.subarray(end);
          };
          return { taken: await take(state()), sums: SUMS, sealedSums: file.subarray(1, end) };
        },
      }),
      scratch: async () => ({ engine: memoryEngine('inmem'), discard: async () => undefined }),
      scratchFile: memoryFile,
      readRequest: () => Promise.reject(new Fault('a world runs no drills')),
    };
  }

  destination(accessed?: (access: FileAccess) => void): Destination {
    const files = this.#files;
    return {
      list: async (prefix) =>
        [...files].flatMap(([name, { length }]) => (name.startsWith(prefix) ? { name, bytes: length } : [])),
      async put(name, { bytes }) {
        files.set(name, concat(...(await Array.fromAsync(bytes))));
        accessed?.({ action: 'write', name });
      },
      async *get({ name }) {
        const file = files.get(name);
        if (file === undefined) throw new Fault(`there is no file ${name}`);
        accessed?.({ action: 'read', name });
        yield file;
      },
      async delete(name) {
        if (files.delete(name)) accessed?.({ action: 'delete', name });
      },
    };
  }
}
