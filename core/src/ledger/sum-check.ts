/**
 * Checks every entry against the Merkle index in constant memory, while commits go on. `verify` also names what differs, but
 * holds a second index in memory to do so.
 *
 * The index at the start is checked against its own hashes and summed, and each stored entry is subtracted. A key that is
 * written before the scan reaches it is left out on both sides: its new value comes from a WAL entry.
 */
import { briefUtf8 } from '../base/brief.ts';
import { equalConstantTime } from '../base/bytes.ts';
import { type Pace, paceOf } from '../base/pace.ts';
import { Fault } from '../base/refusal.ts';
import { type Key, prefixEnd } from '../storage/engine.ts';
import { compareKeys } from '../storage/key-order.ts';
import type { Content } from './content.ts';
import { addEntry, emptySum, isEmpty } from './entry-sum.ts';
import type { Journal } from './journal.ts';
import type { CheckStep } from './ledger.ts';
import { Directory } from './pages/directory.ts';
import { DamagedPage } from './pages/pages.ts';
import { keyClassOf } from './rows.ts';
import { pagesOf, type ReplicatedClass } from './scan.ts';
import { ENTRY_BYTES, HASH_BYTES, hashOfEntries, lookup, partsOf } from './trie.ts';

const IN_KEY_ORDER: readonly ReplicatedClass[] = ['local', 'shared'];
const STEP_PARTS = 16;

export async function isIntact(journal: Journal, step: CheckStep): Promise<boolean> {
  const check = new SumCheck(journal, step);
  const stop = journal.onChange((keys) => check.noteWritten(keys));
  try {
    return await check.run();
  } catch (error) {
    if (error instanceof DamagedPage) return false;
    throw error;
  } finally {
    stop();
  }
}

class SumCheck {
  readonly #journal: Journal;
  readonly #start: Content;
  readonly #pace: Pace;
  readonly #balance = emptySum();
  /** The last key that was subtracted, and the keys behind it that were written since the start. */
  #position: Key = '';
  readonly #written = new Set<Key>();
  #scanned = 0;

  constructor(journal: Journal, step: CheckStep) {
    const { shared, local } = journal.content;
    const total = shared.count + local.count;
    const turn = paceOf(journal.env);
    this.#journal = journal;
    this.#start = journal.content;
    this.#pace = async () => {
      await step(Math.min(this.#scanned, total), total);
      await turn();
      if (journal.content.rows !== this.#start.rows)
        throw new Fault('the data was replaced while it was checked');
    };
  }

  noteWritten(keys: readonly Key[]): void {
    for (const key of keys) {
      if (keyClassOf(key) !== 'own' && compareKeys(key, this.#position) > 0) this.#written.add(key);
    }
  }

  async run(): Promise<boolean> {
    for (const keyClass of IN_KEY_ORDER) await this.#subtractData(keyClass);
    await this.#journal.settled();
    // Later writes change nothing that the scan has read.
    this.#position = prefixEnd('shared/');
    await this.#subtractWritten();
    for (const keyClass of IN_KEY_ORDER) if (!(await this.#addIndex(keyClass))) return false;
    const { pages, damaged } = this.#journal.content;
    return isEmpty(this.#balance) && !damaged && !(await pages?.damagedPaths(this.#pace))?.length;
  }

  async #subtractData(keyClass: ReplicatedClass): Promise<void> {
    const { engine, sha256 } = this.#journal;
    const { rows } = this.#start;
    for await (const page of pagesOf(engine, rows.dataRow(`${keyClass}/`))) {
      // The page may show a commit that has not yet been announced.
      await this.#journal.settled();
      for (const { key: row, value } of page) {
        this.#position = row.slice(rows.data.length);
        if (!this.#written.has(this.#position))
          addEntry(this.#balance, -1, sha256(briefUtf8(this.#position)), sha256(value));
      }
      this.#scanned += page.length;
      await this.#pace();
    }
  }

  async #subtractWritten(): Promise<void> {
    for (const key of this.#written) {
      const keyHash = this.#journal.sha256(briefUtf8(key));
      const valueHash = lookup(key.startsWith('shared/') ? this.#start.shared : this.#start.local, keyHash);
      if (valueHash !== undefined) addEntry(this.#balance, -1, keyHash, valueHash);
      await this.#pace();
    }
  }

  /** False when entries do not have the hash that their parent has for them. */
  async #addIndex(keyClass: ReplicatedClass): Promise<boolean> {
    const { sha256 } = this.#journal;
    const trie = this.#start[keyClass];
    let parts = 0;
    for (const part of partsOf(trie, Directory.depthFor(trie.count), undefined, sha256)) {
      if (part.kind !== 'entries' || part.entries.length === 0) continue;
      const { entries, depth, hash } = part;
      if (!equalConstantTime(hashOfEntries(entries, depth, sha256), hash)) return false;
      for (let at = 0; at < entries.length; at += ENTRY_BYTES)
        addEntry(this.#balance, 1, entries.subarray(at), entries.subarray(at + HASH_BYTES));
      if (++parts % STEP_PARTS === 0) await this.#pace();
    }
    return true;
  }
}
