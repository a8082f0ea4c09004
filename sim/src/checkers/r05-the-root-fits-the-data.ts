import { type Bytes, fromHex, toHex, utf8 } from '@holdfast/core/base/bytes';
import { rootsOf } from '@holdfast/core/storage/ledger/content';
import { TrieBuilder } from '@holdfast/core/storage/ledger/merkle/trie';
import { hashOf } from '../world/crypto.ts';
import { FolderDisk } from '../world/folder-disk.ts';
import type { Commit } from '../world/history.ts';
import type { Machine } from '../world/machine.ts';
import type { World } from '../world/world.ts';
import type { Invariant } from './checker.ts';

/** The embedded store rebuilds a wrong index from the data, and passes over a hole in its WAL, so only its log shows the fault. */
const INDEX_TROUBLE =
  /Merkle tree is (damaged|being rebuilt)|Merkle tree from the data|pages of the Merkle tree|data is damaged|WAL entry is damaged|checkpoint is lost/;

export const R5: Invariant = {
  id: 'R5',
  sentence: 'The Merkle root commits with the applied data, and equals the root recomputed from scratch.',
  watch: (world) => ({
    committed: (commit) => checkIndexRows(world, commit),
    logged({ name, disk }, _level, message, fields) {
      if (!(disk instanceof FolderDisk) || disk.hasIndexRows || disk.hasFailed || world.damaged.size > 0)
        return;
      if (
        INDEX_TROUBLE.test(message) &&
        !/no space left|ledger is closed|was replaced/.test(String(fields['error']))
      )
        world.violate('R5', `${name} has an intact disk and logs "${message}"`);
    },
    switched(machine) {
      // A file copy brings the damage of its source along, until its verification finds that.
      if (world.damaged.size === 0) recompute(world, machine);
    },
    phaseEnded() {
      for (const machine of world.machines) recompute(world, machine);
    },
  }),
};

/** Checks that Merkle index rows are written in the same commit as the data that they cover. */
function checkIndexRows(world: World, { disk, generation, records, writes, after }: Commit): void {
  if (records.length === 0 || !disk.hasIndexRows) return;
  const sha256 = hashOf(world.scenario.realCrypto);
  const written = new Map(writes.map(({ key, value }) => [key, value]));
  const final = new Map<string, Bytes | undefined>();
  for (const { record } of records) for (const { key, value } of record.ops) final.set(key, value);
  for (const [key, value] of final) {
    const keyClass = key.slice(0, key.indexOf('/'));
    const row = `g/${generation}/index/${keyClass}/${toHex(sha256(utf8(key)))}`;
    const stored = written.get(row);
    const right = value === undefined ? undefined : toHex(sha256(value));
    const found = stored === undefined ? undefined : toHex(stored.subarray(0, 32));
    if (!written.has(row) || right !== found) {
      world.violate(
        'R5',
        `${disk.name}: record ${after.head.index} was committed without the index row of ${key}`,
      );
    }
  }
}

/** Checks that the Merkle root, the index rows and the data of the active generation agree. */
export function recompute(world: World, machine: Machine): void {
  const standing = world.history.standing(machine.name);
  if (standing === undefined) return;
  const { rows } = machine.disk;
  const sha256 = hashOf(world.scenario.realCrypto);
  const tries = { shared: new TrieBuilder(sha256), local: new TrieBuilder(sha256) };
  const prefix = `g/${standing.generation}/`;
  for (const keyClass of ['shared', 'local'] as const) {
    const data = `${prefix}data/`;
    const expected = new Map<string, string>();
    for (const [row, value] of rows.entries(`${data}${keyClass}/`, `${data}${keyClass}0`)) {
      expected.set(toHex(sha256(utf8(row.slice(data.length)))), toHex(sha256(value)));
    }
    const index = `${prefix}index/${keyClass}/`;
    let count = 0;
    for (const [row, value] of rows.entries(index, `${prefix}index/${keyClass}0`)) {
      count += 1;
      if (expected.get(row.slice(index.length)) !== toHex(value.subarray(0, 32))) {
        world.violate('R5', `${machine.name}: an index row of ${keyClass} does not fit the data`);
        return;
      }
    }
    if (count !== expected.size && machine.disk.hasIndexRows) {
      world.violate(
        'R5',
        `${machine.name}: ${expected.size} entries of ${keyClass}, ${count} rows of the index`,
      );
      return;
    }
    for (const [keyHash, valueHash] of [...expected].sort(([x], [y]) => (x < y ? -1 : 1))) {
      tries[keyClass].add(fromHex(keyHash) ?? new Uint8Array(), fromHex(valueHash) ?? new Uint8Array());
    }
  }
  const { root } = rootsOf(tries.shared.finish(), tries.local.finish(), sha256);
  if (root !== standing.head.root) {
    world.violate(
      'R5',
      `${machine.name} at ${standing.head.index}: the root recomputed from the data differs`,
    );
  }
}
