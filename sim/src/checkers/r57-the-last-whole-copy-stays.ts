import { type Bytes, EMPTY, fromHex, text, toHex, utf8 } from '@holdfast/core/base/bytes';
import { rootsOf } from '@holdfast/core/storage/ledger/content';
import {
  DIFFERENCES_PREFIX,
  PLAN_KEY,
  type RepairPlan,
} from '@holdfast/core/storage/ledger/copy/staged-repair';
import { TrieBuilder } from '@holdfast/core/storage/ledger/merkle/trie';
import { walEntryIn } from '@holdfast/core/storage/ledger/wal/record';
import { hashOf } from '../world/crypto.ts';
import type { Commit } from '../world/history.ts';
import type { World } from '../world/world.ts';
import type { Invariant } from './checker.ts';

const HASH_BYTES = 32;

export const R57: Invariant = {
  id: 'R57',
  sentence:
    'At every moment of a Merkle sync, the disks of a secondary alone hold a state that a primary once had.',
  watch: (world) => ({
    committed(commit) {
      const { disk, generation, after, current } = commit;
      if (!current || !after.repairing || world.damaged.size > 0) return;
      const row = disk.rows.get(`g/${generation}/data/${PLAN_KEY}`);
      const { from, to }: RepairPlan = row === undefined ? {} : JSON.parse(text(row.subarray(HASH_BYTES)));
      const head = to ?? from;
      const root = to === undefined ? after.head.root : rootWithDifferences(world, commit);
      if (head?.root !== root || world.history.roots.get(head.hash) !== root)
        world.violate('R57', `${disk.name} holds no state that a primary once had`);
    },
  }),
};

function rootWithDifferences(world: World, { disk, generation }: Commit): string {
  const sha256 = hashOf(world.scenario.realCrypto);
  const data = `g/${generation}/data/`;
  const below = (prefix: string) => disk.rows.entries(data + prefix, `${data}${prefix.slice(0, -1)}0`);
  const entries = new Map<string, Bytes | undefined>();
  for (const [row, value] of [...below('shared/'), ...below('local/')])
    entries.set(row.slice(data.length), value);
  for (const [, row] of below(DIFFERENCES_PREFIX))
    for (const { key, value } of walEntryIn(row).record.ops) entries.set(key, value);
  const trieOf = (keyClass: string) => {
    const builder = new TrieBuilder(sha256);
    const pairs = [...entries].flatMap(([key, value]) =>
      value && key.startsWith(keyClass) ? [{ keyHash: toHex(sha256(utf8(key))), value }] : [],
    );
    for (const { keyHash, value } of pairs.sort((a, b) => (a.keyHash < b.keyHash ? -1 : 1)))
      builder.add(fromHex(keyHash) ?? EMPTY, sha256(value));
    return builder.finish();
  };
  return rootsOf(trieOf('shared/'), trieOf('local/'), sha256).root;
}
