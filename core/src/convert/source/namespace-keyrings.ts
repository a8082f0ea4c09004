/**
 * Tracks which keyring decrypts which namespace of a snapshot. In OpenBao a namespace may have a Shamir seal and a keyring of its
 * own. Any other uses its parent's. A parent lists its children under its own keyring, so the children of a closed (still sealed)
 * namespace are unknown.
 */

import type { Spool } from '../../backup/spool.ts';
import type { Bytes } from '../../base/bytes.ts';
import type { Crypto } from '../../base/crypto.ts';
import { textAt } from '../../base/parsed.ts';
import type { Keyring } from './keyring.ts';
import { jsonIn, NAMESPACES, SEAL_CONFIG, sealConfigOf } from './seal-entries.ts';
import { unsealShamir } from './unseal.ts';

export type ClosedNamespace = {
  readonly path: string;
  readonly prefix: string;
  readonly shares: number;
  readonly threshold: number;
};

export class NamespaceKeyrings {
  readonly #crypto: Crypto;
  readonly #spool: Spool;
  /** Both by storage prefix. */
  readonly #open = new Map<string, Keyring>();
  readonly #closed = new Map<string, ClosedNamespace>();

  constructor(crypto: Crypto, spool: Spool, root: Keyring) {
    this.#crypto = crypto;
    this.#spool = spool;
    this.#add('', root);
  }

  of(prefix: string): Keyring | undefined {
    return this.#open.get(prefix);
  }

  closed(): ReadonlyMap<string, ClosedNamespace> {
    return this.#closed;
  }

  /**
   * Tries the keys on the closed namespaces, and returns whether any opened. The loop also reaches the sealed children that it
   * finds.
   */
  unseal(unsealKeys: readonly Bytes[]): boolean {
    const before = this.#open.size;
    for (const prefix of this.#closed.keys()) {
      for (const key of unsealKeys) {
        const keyring = unsealShamir(this.#crypto, this.#spool, prefix, key);
        if (keyring === undefined) continue;
        this.#closed.delete(prefix);
        this.#add(prefix, keyring);
        break;
      }
    }
    return this.#open.size > before;
  }

  wipe(): void {
    for (const keyring of this.#open.values()) keyring.wipe();
  }

  #add(parent: string, keyring: Keyring): void {
    this.#open.set(parent, keyring);
    const children = `${parent}core/namespaces/`;
    for (const { name, value } of this.#spool.scan(children)) {
      const prefix = `${NAMESPACES}${name.slice(children.length)}/`;
      if (this.#open.has(prefix)) continue;
      const key = prefix + SEAL_CONFIG;
      const config = this.#spool.get(key);
      if (config === undefined) {
        this.#add(prefix, keyring);
        continue;
      }
      const { shares, threshold } = sealConfigOf(key, keyring.decrypt(key, config));
      const path = textAt(jsonIn(name, keyring.decrypt(name, value)), 'path');
      this.#closed.set(prefix, { path, prefix, shares, threshold });
    }
  }
}
