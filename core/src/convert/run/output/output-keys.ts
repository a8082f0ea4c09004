/**
 * The keyring that encrypts the output of a conversion. Entries are encrypted once, as the barrier of the new data expects them.
 * The keyring is only in memory until a ledger is filled, so nobody can decrypt a scratch storage that a crash leaves behind.
 */
import { assert } from '../../../base/assert.ts';
import type { Bytes } from '../../../base/bytes.ts';
import type { AeadKey } from '../../../base/crypto.ts';
import type { Env } from '../../../base/env.ts';
import { Fault } from '../../../base/refusal.ts';
import { slabUtf8 } from '../../../base/slab.ts';
import {
  type EnvelopeContext,
  openEnvelope,
  sealEnvelope,
  USE_ENTRY,
} from '../../../storage/barrier/envelope.ts';
import {
  createKeyring,
  handlesOf,
  type Keyring,
  type OpenKeyring,
  sealKeyring,
  wipeKeyring,
} from '../../../storage/barrier/keyring.ts';

export class OutputKeys {
  readonly #env: Env;
  readonly #keyring: Keyring;
  #open: OpenKeyring | undefined;

  constructor(env: Env) {
    this.#env = env;
    this.#keyring = createKeyring(env.entropy, env.clock.now());
    this.#open = handlesOf(this.#keyring, env.crypto);
  }

  encrypt(key: string, plaintext: Bytes): Bytes {
    return sealEnvelope(
      this.#handle(),
      this.#keyring.active,
      this.#envelopeContext(key),
      plaintext,
      this.#env.entropy,
    );
  }

  decrypt(key: string, stored: Bytes): Bytes {
    const plaintext = openEnvelope(this.#handle(), this.#envelopeContext(key), stored);
    if (plaintext === undefined) throw new Fault('the scratch storage of the conversion is damaged');
    return plaintext;
  }

  /** Returns a MAC under a key that never changes with rotations. It equals `lineageMac` of a barrier with this keyring. */
  lineageMac(message: Bytes): Bytes {
    return this.#opened().lineage.mac(message);
  }

  /** Returns the keyring encrypted under `rootKey`, as the barrier stores it. */
  storedKeyring(rootKey: Bytes): Bytes {
    this.#opened();
    return sealKeyring(this.#keyring, rootKey, this.#env.crypto, this.#env.entropy);
  }

  wipe(): void {
    wipeKeyring(this.#keyring);
    this.#open = undefined;
  }

  #opened(): OpenKeyring {
    assert(this.#open !== undefined, 'the conversion is closed');
    return this.#open;
  }

  #handle(): AeadKey {
    const handle = this.#opened().handles.get(this.#keyring.active);
    assert(handle !== undefined, 'the active key is not in the keyring');
    return handle;
  }

  #envelopeContext(key: string): EnvelopeContext {
    return { use: USE_ENTRY, barrierId: this.#keyring.id, name: slabUtf8(key) };
  }
}
