/** The host operations of backups, in memory. */
import assert from 'node:assert/strict';
import type { BackupEdge } from '../backup/deps.ts';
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
        list: async (prefix) =>
          [...files].flatMap(([name, bytes]) => (name.startsWith(prefix) ? { name, bytes } : [])),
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
