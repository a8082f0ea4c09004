/**
 * The known damage to a ledger's stored data. Reads and checks report to it, code that must not spread damage consults it, and
 * the scrubber acts on it. It is kept only in memory: after a start, the first check finds the damage again.
 */
import { type Bytes, toHex, utf8 } from '../../../base/bytes.ts';
import type { Key } from '../../engine/engine.ts';
import type { ReplicatedClass } from '../merkle/classes.ts';

/** An entry that is damaged, missing, or not in the Merkle index. */
export type DamageFinding = {
  readonly keyClass: ReplicatedClass;
  /** Hex. */
  readonly keyHash: string;
  readonly key: Key | undefined;
  /** A scan did not find the entry although the index has it, or found it although the index lacks it. */
  readonly isMisplaced?: boolean;
};

/**
 * The result of a full check that passed. `adoptedAt` is the WAL index at which an operator last accepted damaged data as
 * correct, with a forced reindex; 0 for never.
 */
export type PassedCheck = { readonly adoptedAt: number };

/** More damage than this is repaired in several rounds. */
export const FINDINGS_MAX = 100_000;

type Source = { readonly content: { readonly damaged: boolean }; sha256(message: Bytes): Bytes };

export class Integrity {
  /** Called when damage is found, when it is all repaired, and when a check is requested. */
  onChange: (() => void) | undefined;
  /**
   * The node is starting or sealed. Neither an operator nor a peer can repair it then, so a damaged page of the Merkle index is
   * rebuilt even from damaged data, and a read waits for that.
   */
  isSealed = false;
  readonly #source: Source;
  #findings = new Map<string, DamageFinding>();
  #isUnlocated = false;
  #isNew = false;
  /** Checks are numbered from 1. */
  #begun = 0;
  #requested = 0;
  #passed: (PassedCheck & { readonly check: number }) | undefined;

  constructor(source: Source) {
    this.#source = source;
  }

  /** The data and the Merkle index are known to disagree. */
  get isDamaged(): boolean {
    return this.#findings.size > 0 || this.#isUnlocated || this.isIndexLost;
  }

  /** Index and data were both damaged. The index now describes the damaged data, so no hash can verify an entry. */
  get isIndexLost(): boolean {
    return this.#source.content.damaged;
  }

  /** There is damage that no finding names. */
  get isUnlocated(): boolean {
    return this.#isUnlocated;
  }

  /** Damage was reported since all data was last compared with the index. */
  get isNew(): boolean {
    return this.#isNew;
  }

  get count(): number {
    return this.#findings.size;
  }

  findings(): readonly DamageFinding[] {
    return [...this.#findings.values()];
  }

  /** Whether the entry `key` is known to be damaged. */
  has(key: Key): boolean {
    return this.#findings.size > 0 && this.#findings.has(this.#hashOf(key));
  }

  /** Records damage. Without `finding`, a check has failed and cannot locate the damage. */
  report(finding?: DamageFinding): void {
    if (finding === undefined) {
      if (this.isDamaged) return;
      this.#isUnlocated = true;
    } else {
      if (this.#findings.has(finding.keyHash) || this.#findings.size >= FINDINGS_MAX) return;
      this.#findings.set(finding.keyHash, finding);
    }
    this.requestRepair();
  }

  /** Marks the damage as new, and notifies the scrubber. */
  requestRepair(): void {
    this.#isNew = true;
    this.onChange?.();
  }

  /** Replaces the known damage with the result of a full comparison. */
  compared(findings: readonly DamageFinding[], isUnlocated: boolean): void {
    this.#findings = new Map(findings.map((finding) => [finding.keyHash, finding]));
    this.#isUnlocated = isUnlocated;
    this.#isNew = false;
    this.onChange?.();
  }

  /** Takes over what the last ledger over the same files knew. */
  inherit(other: Integrity): void {
    this.compared(other.findings(), other.isUnlocated);
    if (this.isDamaged) this.requestRepair();
    if (other.isCheckRequested) this.requestCheck();
  }

  /** Clears the findings of `keys`, because a write makes an entry and its hash agree. */
  written(keys: Iterable<Key>): void {
    if (this.#findings.size === 0) return;
    for (const key of keys) this.#findings.delete(this.#hashOf(key));
    if (this.#findings.size === 0) this.onChange?.();
  }

  get isCheckRequested(): boolean {
    return this.#requested > (this.#passed?.check ?? 0);
  }

  /** Requests a full check that begins after this call. The returned function gives the result once one has passed. */
  requestCheck(): () => PassedCheck | undefined {
    const check = this.#begun + 1;
    this.#requested = check;
    this.onChange?.();
    return () => ((this.#passed?.check ?? 0) >= check && !this.isDamaged ? this.#passed : undefined);
  }

  /** Registers the start of a full check. Call the returned function if it passes. */
  beginCheck(): (passed: PassedCheck) => void {
    const check = ++this.#begun;
    return (passed) => {
      if (check > (this.#passed?.check ?? 0)) this.#passed = { ...passed, check };
    };
  }

  #hashOf(key: Key): string {
    return toHex(this.#source.sha256(utf8(key)));
  }
}
