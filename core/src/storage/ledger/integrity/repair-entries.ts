/**
 * Repairs single entries. A value is written only if it has the hash that the Merkle index holds for its key, so its source
 * needs no trust. The Merkle root does not change, and no WAL entry is written.
 */

import { type Bytes, fromHex, sameValue, toHex, utf8 } from '../../../base/bytes.ts';
import { paceOf } from '../../../base/pace.ts';
import type { Entry, Key, Write } from '../../engine/engine.ts';
import { readableValue } from '../copy/fetch.ts';
import { REPLICATED_CLASSES } from '../merkle/classes.ts';
import { lookup } from '../merkle/trie.ts';
import type { StateMachine } from '../state-machine.ts';
import { pagesOf } from './scan.ts';

/** Entries per commit. */
const BATCH_ENTRIES_MAX = 128;
const BATCH_BYTES_MAX: number = 512 * 1024;

/** Writes those of `candidates` that repair known damage, and returns how many did. */
export async function repairEntries(machine: StateMachine, candidates: readonly Write[]): Promise<number> {
  const waiting = candidates.filter(({ key }) => machine.integrity.has(key));
  let repaired = 0;
  while (waiting.length > 0) {
    await machine.exclusive(async () => {
      const draft = machine.draft();
      while (draft.entries.size < BATCH_ENTRIES_MAX && draft.bytes < BATCH_BYTES_MAX) {
        const write = waiting.pop();
        if (write === undefined) break;
        if (machine.integrity.has(write.key) && matchesIndex(machine, write))
          draft.write(write.key, write.value);
      }
      if (draft.entries.size > 0) await machine.write(draft, 'new', machine.locally);
      repaired += draft.entries.size;
    });
  }
  return repaired;
}

/**
 * Repairs what it can from the storage itself. A damaged key hides its neighbors from a scan or from a direct read, so both are
 * tried. Entries that the Merkle index lacks are removed: one whose value belongs to a damaged entry repairs that entry, and the
 * others are passed to `keep`.
 */
export async function salvage(
  machine: StateMachine,
  keep: (strays: readonly Entry[]) => Promise<void>,
): Promise<number> {
  const { engine, integrity, sha256 } = machine;
  const { rows } = machine.content;
  const pace = paceOf(machine.env);
  const read: Write[] = [];
  const owners = new Map<string, Key>();
  let repaired = 0;
  for (const { keyClass, keyHash, key } of integrity.findings()) {
    const hash = fromHex(keyHash);
    const valueHash = hash && lookup(machine.content[keyClass], hash);
    if (valueHash !== undefined && key !== undefined) {
      owners.set(toHex(valueHash), key);
      read.push({ key, value: await readableValue(machine, key) });
      if (read.length === BATCH_ENTRIES_MAX) repaired += await repairEntries(machine, read.splice(0));
    }
    await pace();
  }
  repaired += await repairEntries(machine, read);
  if (integrity.isUnlocated || integrity.isIndexLost) return repaired;
  for (const keyClass of REPLICATED_CLASSES) {
    for await (const page of pagesOf(engine, rows.dataRow(`${keyClass}/`))) {
      const found = page
        .map(({ key, value }) => ({ key: key.slice(rows.data.length), value }))
        .filter(({ key }) => integrity.has(key));
      const strays = found.filter(({ key }) => hashInIndex(machine, key) === undefined);
      const renamed: Entry[] = [];
      const others: Entry[] = [];
      for (const stray of strays) {
        const key = owners.get(toHex(sha256(stray.value)));
        if (key === undefined) others.push(stray);
        else renamed.push({ key, value: stray.value });
      }
      await repairEntries(machine, renamed);
      repaired += await repairEntries(machine, found);
      if (others.length > 0) await keep(others);
      repaired += await repairEntries(
        machine,
        strays.map(({ key }) => ({ key, value: undefined })),
      );
      await pace();
    }
  }
  return repaired;
}

/** Deletes the damaged values that `isUseless` picks. They stay in the index, as missing entries. */
export async function discardDamaged(
  machine: StateMachine,
  isUseless: (entry: Entry) => boolean,
): Promise<void> {
  for (const { key } of machine.integrity.isIndexLost ? [] : machine.integrity.findings()) {
    if (key === undefined) continue;
    await machine.exclusive(async () => {
      const row = machine.content.rows.dataRow(key);
      const value = await machine.engine.get(row);
      if (value !== undefined && !matchesIndex(machine, { key, value }) && isUseless({ key, value }))
        await machine.commit([{ key: row, value: undefined }]);
    });
  }
}

/** Whether the index has this value for the key, or lacks the key and there is no value. */
export function matchesIndex(machine: StateMachine, { key, value }: Write): boolean {
  if (machine.integrity.isIndexLost) return false;
  return sameValue(hashInIndex(machine, key), value && machine.sha256(value));
}

function hashInIndex({ content, sha256 }: StateMachine, key: Key): Bytes | undefined {
  return lookup(key.startsWith('shared/') ? content.shared : content.local, sha256(utf8(key)));
}
