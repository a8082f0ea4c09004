/**
 * Read access to a Vault or OpenBao snapshot (the source) whose keys are known. An entry is decrypted when it is read, and only
 * in memory. Of `core/keyring` it shows only the settings. The spool is the file that holds the snapshot's encrypted entries.
 * Entries below the barrier are those of the seal and the keyring themselves. A closed namespace is one of OpenBao's with its own
 * seal, whose keys are not known yet.
 */

import type { Spool } from '../../backup/spool.ts';
import { assert } from '../../base/assert.ts';
import { type Bytes, sameValue, utf8, wipe } from '../../base/bytes.ts';
import type { Env } from '../../base/env.ts';
import { paceOf } from '../../base/pace.ts';
import { Fault } from '../../base/refusal.ts';
import { prefixEnd } from '../../storage/engine/engine.ts';
import type { Keyring } from './keyring.ts';
import { type ClosedNamespace, NamespaceKeyrings } from './namespace-keyrings.ts';
import { isBelowBarrier, KEYRING, namespacePrefixOf } from './seal-entries.ts';
import type { SourceSnapshot } from './snapshot.ts';
import { type SourceStorage, Unconvertible, Unreachable } from './storage.ts';

type SourceEntry = { readonly key: string; value(): Bytes };

type Keys = {
  readonly keyring: Keyring;
  readonly recoveryKey: Bytes | undefined;
  readonly namespaceKeys: readonly Bytes[];
};

const STEP_ENTRIES = 64;
const OPENBAO_ONLY: readonly string[] = ['core/root-key', 'core/mounts/'];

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
  readonly #isFromFiles: boolean;
  #isClosed = false;

  constructor(env: Env, { kind, spool, takenAt, entries, bytes }: SourceSnapshot, keys: Keys) {
    this.product = OPENBAO_ONLY.some((prefix) => !spool.scan(prefix).next().done) ? 'openbao' : 'vault';
    this.takenAt = takenAt;
    this.entries = entries;
    this.bytes = bytes;
    this.recoveryKey = keys.recoveryKey;
    this.#isFromFiles = kind === 'files';
    this.#env = env;
    this.#spool = spool;
    this.#keyrings = new NamespaceKeyrings(env.crypto, spool, keys.keyring);
    this.#keyrings.unseal(keys.namespaceKeys);
  }

  async get(key: string): Promise<Bytes | undefined> {
    this.#mustBeOpen(key);
    if (isBelowBarrier(key)) return this.#settingsAt(key);
    const stored = this.#spool.get(this.#isFromFiles ? fileNameOf(key) : key);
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

  /** Yields the entries in key order, from the key `from` on. It never waits, so the caller must yield to other work. */
  *scan(prefix: string, from?: string): Generator<SourceEntry, undefined> {
    for (const { name, value } of this.#spool.scan(prefix, from)) {
      const settings = this.#settingsAt(name);
      if (settings !== undefined || !isBelowBarrier(name))
        yield { key: name, value: () => settings ?? this.#decrypt(name, value) ?? unreachable() };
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
      const isChanged = isBelowBarrier(key)
        ? !sameValue(this.#settingsAt(key), previous.#settingsAt(key))
        : differs || this.#hasKeyring(key) !== previous.#hasKeyring(key);
      if (isChanged) yield key;
      if (++count % STEP_ENTRIES === 0) await pace();
    }
  }

  /** The term keys of the root barrier, which encrypts the batch tokens of all namespaces. */
  termKeys(): ReadonlyMap<number, Bytes> {
    this.#mustBeOpen('');
    return this.keyring().terms;
  }

  /** The keyring of the root barrier. */
  keyring(): Keyring {
    const keyring = this.#keyrings.of('');
    assert(keyring !== undefined, 'the root namespace of an open source has a keyring');
    return keyring;
  }

  /** Returns the namespaces that are still sealed. Opening one may add its sealed children. */
  closedNamespaces(): readonly ClosedNamespace[] {
    return [...this.#keyrings.closed().values()];
  }

  /** Opens the closed namespace that has this key, and returns whether there was one. */
  openNamespace(unsealKey: Bytes): boolean {
    return this.#keyrings.unseal([unsealKey]);
  }

  /** Wipes the keys, also those that were handed out. The snapshot stays. */
  close(): void {
    this.#isClosed = true;
    this.#keyrings.wipe();
    if (this.recoveryKey !== undefined) wipe(this.recoveryKey);
  }

  #settingsAt(key: string): Bytes | undefined {
    const settings = key.endsWith(KEYRING)
      ? this.#keyrings.of(key.slice(0, -KEYRING.length))?.settings
      : undefined;
    return settings === undefined || this.#spool.get(key) === undefined ? undefined : utf8(settings);
  }

  #hasKeyring(key: string): boolean {
    return this.#keyrings.of(namespacePrefixOf(key)) !== undefined;
  }

  /**
   * Decrypts an entry. Returns undefined for one that `operator migrate` has copied from `file` storage under its file name. On
   * Raft, the source finds nothing under the former key, and cannot decrypt the new one.
   */
  #decrypt(key: string, stored: Bytes): Bytes | undefined {
    const keyring = this.#keyrings.of(namespacePrefixOf(key));
    for (const name of keysOfFile(key)) {
      const plaintext = keyring?.decrypt(name, stored);
      if (plaintext !== undefined) return this.#isFromFiles || name === key ? plaintext : undefined;
    }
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

function unreachable(): never {
  throw new Unreachable(
    'the source cannot read this entry either, because its key lost a slash in a migration from file storage',
  );
}

/** `file` storage drops a trailing or doubled slash from a key, but the ciphertext is bound to the key that has it. */
function fileNameOf(key: string): string {
  return key.replace(/\/(?=\/|$)/g, '');
}

function* keysOfFile(name: string): Generator<string> {
  yield name;
  for (const { index } of name.matchAll(/\/|$/g)) yield `${name.slice(0, index)}/${name.slice(index)}`;
}
