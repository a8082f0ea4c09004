/** A directory of backup files in memory, which all clusters of a world share. */
import type { BackupEdge, Destination } from '@holdfast/core/backup/deps';
import { type Bytes, concat } from '@holdfast/core/base/bytes';
import { Fault } from '@holdfast/core/base/refusal';
import { memoryFile } from '@holdfast/core/convert/source/testing/vault';
import { memoryEngine } from '@holdfast/core/storage/engine/memory';
import { MEMORY_ARCHIVES, pageOf } from '@holdfast/core/testing/backup-edge';

export type FileAccess = { readonly action: 'write' | 'read' | 'delete'; readonly name: string };

export class BackupDirectory {
  readonly #files = new Map<string, Bytes>();

  /** The backup I/O of one cluster. */
  edge(accessed: (access: FileAccess) => void): BackupEdge {
    return {
      suggestedDirectory: '',
      destination: async () => this.destination(accessed),
      ...MEMORY_ARCHIVES,
      scratch: async () => ({ engine: memoryEngine('inmem'), discard: async () => undefined }),
      scratchFile: memoryFile,
      readRequest: () => Promise.reject(new Fault('a world runs no drills')),
    };
  }

  destination(accessed?: (access: FileAccess) => void): Destination {
    const files = this.#files;
    return {
      parallel: 4,
      list: async (prefix, after) =>
        pageOf(
          files.entries().map(([name, { length }]) => [name, length] as const),
          prefix,
          after,
        ),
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
