/** A snapshot with its keys. An entry is decrypted when it is read, and only in memory. */
import { type Bytes, wipe } from '../../base/bytes.ts';
import type { Env } from '../../base/env.ts';
import { paceOf } from '../../base/pace.ts';
import { textAt } from '../../base/parsed.ts';
import { Fault } from '../../base/refusal.ts';
import { prefixEnd } from '../../storage/engine/engine.ts';
import type { Keyring } from './keyring.ts';
import { type ClosedNamespace, NamespaceKeyrings } from './namespace-keyrings.ts';
import { isBelowBarrier, jsonIn, namespacePrefixOf } from './seal-entries.ts';
import type { SourceSnapshot } from './snapshot.ts';
import type { Spool } from './spool.ts';
import { type SourceStorage, Unconvertible } from './storage.ts';

type SourceEntry = { readonly key: string; value(): Bytes };

type Keys = {
  readonly keyring: Keyring;
  readonly recoveryKey: Bytes | undefined;
  readonly namespaceKeys: readonly Bytes[];
};

const STEP_ENTRIES = 64;
const OPENBAO_ONLY: readonly string[] = ['core/root-key', 'core/mounts/'];
/** Early releases of OpenBao have neither. They recorded a version 2 before Vault had one. */
const VAULT_2_YEAR = 2026;

export class OpenSource implements SourceStorage {
  readonly product: 'vault' | 'openbao';
  readonly takenAt: number;
  readonly entries: number;
  readonly bytes: number;
  /** What the recovery keys of an auto seal combine to. */
  readonly recoveryKey: Bytes | undefined;
  readonly #env: Env;
  readonly #spool: Spool;
  readonly #keyrings: NamespaceKeyrings;
  #isClosed = false;

  constructor(env: Env, { spool, takenAt, entries, bytes }: SourceSnapshot, keys: Keys) {
    this.product = isOpenBao(spool, keys.keyring) ? 'openbao' : 'vault';
    this.takenAt = takenAt;
    this.entries = entries;
    this.bytes = bytes;
    this.recoveryKey = keys.recoveryKey;
    this.#env = env;
    this.#spool = spool;
    this.#keyrings = new NamespaceKeyrings(env.crypto, spool, keys.keyring);
    this.#keyrings.unseal(keys.namespaceKeys);
  }

  async get(key: string): Promise<Bytes | undefined> {
    this.#mustBeOpen(key);
    const stored = isBelowBarrier(key) ? undefined : this.#spool.get(key);
    return stored && this.#decrypt(key, stored);
  }

  async list(folder: string): Promise<readonly string[]> {
    this.#mustBeOpen(folder);
    const pace = paceOf(this.#env);
    const names: string[] = [];
    let entries = this.scan(folder);
    for (let entry = entries.next().value; entry !== undefined; entry = entries.next().value) {
      const subfolder = entry.key.slice(0, entry.key.indexOf('/', folder.length) + 1);
      if (subfolder !== '') entries = this.scan(folder, prefixEnd(subfolder));
      if (names.push((subfolder || entry.key).slice(folder.length)) % STEP_ENTRIES === 0) await pace();
    }
    return names;
  }

  /** In key order, from the key `from` on. It never waits, so the caller gives others their turns. */
  *scan(prefix: string, from?: string): Generator<SourceEntry, undefined> {
    for (const { name, value } of this.#spool.scan(prefix, from)) {
      if (!isBelowBarrier(name)) yield { key: name, value: () => this.#decrypt(name, value) };
    }
  }

  /**
   * The keys that were added, written or removed, in order, and all keys of a namespace that is open in only one of the two. An entry
   * keeps its ciphertext until it is written, so nothing is decrypted, and `previous` may be closed.
   */
  async *changesSince(previous: OpenSource): AsyncGenerator<string> {
    const pace = paceOf(this.#env);
    let count = 0;
    for (const { key, differs } of this.#spool.comparedWith(previous.#spool)) {
      if ((differs || this.#hasKeyring(key) !== previous.#hasKeyring(key)) && !isBelowBarrier(key)) yield key;
      if (++count % STEP_ENTRIES === 0) await pace();
    }
  }

  termKeys(namespacePrefix = ''): ReadonlyMap<number, Bytes> {
    this.#mustBeOpen(namespacePrefix);
    return this.#keyrings.of(namespacePrefix)?.terms ?? new Map();
  }

  /** Opening one may add its sealed children. */
  closedNamespaces(): readonly ClosedNamespace[] {
    return [...this.#keyrings.closed().values()];
  }

  /** Whether it is the key of a closed namespace. */
  openNamespace(unsealKey: Bytes): boolean {
    return this.#keyrings.unseal([unsealKey]);
  }

  /** Wipes the keys, also those that were handed out. The snapshot stays. */
  close(): void {
    this.#isClosed = true;
    this.#keyrings.wipe();
    if (this.recoveryKey !== undefined) wipe(this.recoveryKey);
  }

  #hasKeyring(key: string): boolean {
    return this.#keyrings.of(namespacePrefixOf(key)) !== undefined;
  }

  #decrypt(key: string, stored: Bytes): Bytes {
    const plaintext = this.#keyrings.of(namespacePrefixOf(key))?.decrypt(key, stored);
    if (plaintext !== undefined) return plaintext;
    this.#mustBeOpen(key);
    throw new Unconvertible(`the keyring of the source does not decrypt the entry ${key}`);
  }

  #mustBeOpen(key: string): void {
    if (this.#isClosed) throw new Fault('the snapshot was closed during its conversion');
    const closed = this.#keyrings.closed().get(namespacePrefixOf(key));
    if (closed !== undefined)
      throw new Unconvertible(
        `the namespace ${closed.path} has its own seal, and needs ${closed.threshold} of its ${closed.shares} unseal keys`,
      );
  }
}

function isOpenBao(spool: Spool, keyring: Keyring): boolean {
  if (OPENBAO_ONLY.some((prefix) => spool.firstKey(prefix) !== undefined)) return true;
  return [...spool.scan('core/versions/2.')].some(({ name, value }) => {
    const built = textAt(jsonIn(name, keyring.decrypt(name, value)), 'BuildDate');
    return Number.parseInt(built, 10) < VAULT_2_YEAR;
  });
}
