/**
 * Collects the entries of an export in scratch files. Each value is first encrypted under the keyring of the target, the Vault
 * or OpenBao server that receives the export. A part is a piece of an entry that several exporters append to.
 */
import { assert } from '../../base/assert.ts';
import { type Bytes, concat } from '../../base/bytes.ts';
import type { Entropy } from '../../base/env.ts';
import { foldersAbove } from '../../base/folders.ts';
import type { Pace } from '../../base/pace.ts';
import { encodeMessages, type Message } from '../../storage/archive/message.ts';
import { compareKeys } from '../../storage/engine/key-order.ts';
import type { Keyring } from '../source/keyring.ts';
import type { SortedRows } from './sorted-rows.ts';

export type TargetWrite = { readonly key: string; readonly value: Bytes; readonly isPart?: true };

export interface Output {
  write(writes: readonly TargetWrite[]): Promise<void>;
  /** Drops the entries of a mount that is left out after some of its items were written. */
  drop(prefix: string): void;
}

/** An output that discards everything, for a dry run. */
export const NO_OUTPUT: Output = { write: async () => undefined, drop: () => undefined };

const ENTRIES = 'entry/';
/** The prefix of parts, followed by the key, a zero, and a serial number. */
const PARTS = 'part/';
const SERIAL_DIGITS = 12;
/** The maximum number of arguments of one call. */
const JOINED_MAX = 4096;

export class ScratchOutput implements Output {
  readonly #rows: SortedRows;
  readonly #keyring: Keyring;
  readonly #entropy: Entropy;
  readonly #dropped = new Set<string>();
  #parts = 0;

  constructor(rows: SortedRows, keyring: Keyring, entropy: Entropy) {
    this.#rows = rows;
    this.#keyring = keyring;
    this.#entropy = entropy;
  }

  write(writes: readonly TargetWrite[]): Promise<void> {
    return this.#rows.write(writes.map((write) => this.#rowOf(write)));
  }

  drop(prefix: string): void {
    this.#dropped.add(prefix);
  }

  /** Joins the parts of each key into one entry. Call it after the last write. */
  async joinParts(pace: Pace): Promise<void> {
    let [key, parts]: [string, Bytes[]] = ['', []];
    const store = () => this.write(parts.length > 0 ? [{ key, value: concat(...parts.splice(0)) }] : []);
    await this.#rows.flush();
    for (const page of this.#rows.pages(PARTS)) {
      for (const row of page) {
        const next = row.name.slice(PARTS.length, -SERIAL_DIGITS - 1);
        if (next !== key) await store();
        key = next;
        const part = this.#keyring.decrypt(key, row.value);
        assert(part !== undefined, 'a scratch file returns what was written');
        if (parts.push(part) === JOINED_MAX) parts = [concat(...parts)];
      }
      await pace();
    }
    await store();
    await this.#rows.flush();
  }

  /**
   * Yields the data of the snapshot: the exported entries, merged in key order with those of `initial`, the target's own entries,
   * that they do not replace.
   */
  async *state(initial: Iterable<Message>, pace: Pace): AsyncGenerator<Bytes> {
    const own = [...initial].reverse();
    for (const page of this.#rows.pages(ENTRIES)) {
      const piece: Message[] = [];
      for (const { name: key, value } of page) {
        const name = key.slice(ENTRIES.length);
        if (this.#isDropped(name)) continue;
        for (
          let next = own.at(-1);
          next !== undefined && compareKeys(next.name, name) <= 0;
          next = own.at(-1)
        ) {
          if (next.name !== name) piece.push(next);
          own.pop();
        }
        piece.push({ name, value });
      }
      yield encodeMessages(piece);
      await pace();
    }
    yield encodeMessages(own.reverse());
  }

  #isDropped(key: string): boolean {
    return this.#dropped.size > 0 && foldersAbove(key).some((folder) => this.#dropped.has(folder));
  }

  #rowOf({ key, value, isPart }: TargetWrite): Message {
    return {
      name: isPart ? `${PARTS}${key}\0${String(this.#parts++).padStart(SERIAL_DIGITS, '0')}` : ENTRIES + key,
      value: this.#keyring.encrypt(this.#entropy, key, value),
    };
  }
}
