/**
 * The plaintext of replicated entries, taken from the cipher and found again by nonce, and the values that a key has had on a
 * disk. With it a checker reads disks and frames without asking the product.
 */

import { type Bytes, text, toHex } from '@holdfast/core/base/bytes';
import { USE_ENTRY } from '@holdfast/core/storage/barrier/envelope';
import { parseJsonEntry } from '@holdfast/core/storage/barrier/json-entry';
import type { Checker } from '../checkers/checker.ts';
import type { Commit, Fact, History } from './history.ts';
import type { Machine } from './machine.ts';

/** Offsets in an envelope and in its additional data: docs/formats/barrier-entry.md. */
const NONCE_FROM = 5;
const NONCE_TO = 17;
export const NAME_AT = 22;

export type Entry = {
  readonly key: string;
  readonly plaintext: Bytes;
  /** The machine that encrypted it. */
  readonly author: Machine;
  /** The first WAL entry that holds this ciphertext. Undefined while it is not committed. */
  fact: Fact | undefined;
};

/** The value of a key from a WAL entry on. Undefined is a deletion. */
export type Version = { readonly fact: Fact; readonly value: Bytes | undefined };

export class Entries implements Checker {
  readonly #byNonce = new Map<string, Entry>();

  sealed(author: Machine, _key: string, nonce: string, aad: Bytes, plaintext: Bytes): void {
    const key = aad[0] === USE_ENTRY ? Buffer.from(aad.subarray(NAME_AT)).toString() : '';
    if (/^(shared|local)\//.test(key))
      this.#byNonce.set(nonce, { key, plaintext: Uint8Array.from(plaintext), author, fact: undefined });
  }

  committed({ fresh }: Commit): void {
    for (const fact of fresh) {
      for (const { value } of fact.record.ops) {
        const entry = this.of(value);
        if (entry !== undefined) entry.fact ??= fact;
      }
    }
  }

  /**
   * Returns the entry for a stored ciphertext. Undefined for values that the barrier does not encrypt, and for those that an
   * image held before the run.
   */
  of(stored: Bytes | undefined): Entry | undefined {
    return stored && this.#byNonce.get(nonceOf(stored));
  }

  text(stored: Bytes | undefined): string {
    const entry = this.of(stored);
    return entry === undefined ? '' : text(entry.plaintext);
  }

  document<T>(stored: Bytes | undefined): T | undefined {
    const entry = this.of(stored);
    return entry && parseJsonEntry<T>(entry.plaintext);
  }

  /** The shared entries that `fact` is the first to hold. Those that a secondary replicates are not among them. */
  sharedWrites(fact: Fact): readonly Entry[] {
    return fact.record.ops.flatMap(({ key, value }) => {
      const entry = key.startsWith('shared/') ? this.of(value) : undefined;
      return entry?.fact === fact ? [entry] : [];
    });
  }
}

export function nonceOf(envelope: Bytes): string {
  return toHex(envelope.subarray(NONCE_FROM, NONCE_TO));
}

/** Every value of `key` in the history that ends with the WAL entry `hash`, the oldest first. */
export function versionsOf(history: History, hash: string, key: string): readonly Version[] {
  return (history.byKey.get(history.named(key)) ?? []).flatMap((fact) => {
    const op = fact.record.ops.find((each) => each.key === key);
    return op !== undefined && history.holds({ hash }, fact) ? [{ fact, value: op.value }] : [];
  });
}
