/**
 * Validates a page directory of the Merkle index that came from another server. A page holds the entries of one slot, which is a
 * prefix of the key hash. The directory has the file position and the hash of each page, and the hashes of the trie nodes above
 * them. The pages' entries are verified later, by `isIntact`.
 */
import { type Bytes, equalConstantTime } from '../../../base/bytes.ts';
import type { Steps } from '../../../base/pace.ts';
import { ENTRY_BYTES, innerHash, LEAF_ENTRIES_MAX } from '../merkle/trie.ts';
import type { Directory } from './directory.ts';

const STEP_SLOTS = 16_384;
const STEP_NODES = 256;

/** Whether every page is within the file, and the root follows from the hashes of the pages. */
export function* isConsistent(
  directory: Directory,
  fileBytes: number,
  sha256: (message: Bytes) => Bytes,
): Steps<boolean> {
  if (directory.starts[0] !== 0) return false;
  for (let slot = 0; slot < directory.slots; slot++) {
    if (!isWithin(directory, slot, fileBytes)) return false;
    if (slot % STEP_SLOTS === 0) yield;
  }
  for (let depth = 0; depth < directory.depth; depth++) {
    for (let prefix = 0; prefix < 16 ** depth; prefix++) {
      if (directory.count(depth, prefix) <= LEAF_ENTRIES_MAX) continue;
      const hash = innerHash(directory.hashes(depth + 1, 16 * prefix, 16), sha256);
      if (!equalConstantTime(hash, directory.hashes(depth, prefix))) return false;
      if (prefix % STEP_NODES === 0) yield;
    }
  }
  return true;
}

function isWithin(directory: Directory, slot: number, fileBytes: number): boolean {
  const entries = directory.count(directory.depth, slot);
  const [offset = -1, length = 0] = [directory.offsets[slot], directory.lengths[slot]];
  const isInFile = Number.isInteger(offset) && offset >= 0 && offset + length <= fileBytes;
  return entries === 0 || (entries > 0 && entries * ENTRY_BYTES < length && isInFile);
}
