/**
 * The root keys that a cluster holds: the present one, and those that it had before (docs/formats/wrapped-root-key.md). The chain
 * is the replicated entry with the keys that rotations have retired. The kept keys are those that a cluster had before it
 * switched to another cluster's root key.
 *
 * Invariants
 *   - A rotation stores the retired keys under the new one, never the reverse.
 *   - A cluster never loses a key that it has held, so its own entries, stranded sets and backups stay readable.
 */
import { assert } from '../../base/assert.ts';
import { BinaryReader, BinaryWriter, MalformedBinary } from '../../base/binary.ts';
import { type Bytes, concat, EMPTY, fromHex, toHex, utf8, wipe } from '../../base/bytes.ts';
import type { AeadKey, Crypto } from '../../base/crypto.ts';
import type { Entropy } from '../../base/env.ts';
import { Fault, Refusal } from '../../base/refusal.ts';
import { KEPT_ROOT_KEYS_KEY, ROOT_KEYS_KEY, type RootKeyInfo } from './barrier.ts';
import { type EnvelopeContext, openEnvelope, sealEnvelope, USE_KEYRING } from './envelope.ts';
import {
  handlesOf,
  KEY_BYTES,
  type Keyring,
  type OpenKeyring,
  openKeyring,
  sealKeyring,
  wipeKeyring,
} from './keyring.ts';

export type { RootKeyInfo };

/** The values of ROOT_KEYS_KEY and KEPT_ROOT_KEYS_KEY. */
export type StoredRootKeys = { readonly chain: Bytes | undefined; readonly kept: Bytes | undefined };

type Chain = {
  readonly info: RootKeyInfo;
  readonly cipherTermMin: number;
  readonly header: Bytes;
  readonly envelope: Bytes;
};

const VERSION = 1;
const ID_BYTES = 8;
const ID_INFO = utf8('holdfast root key id v1');
const OWN_INFO = utf8('holdfast own entries v2');
const MAC_INFO = utf8('holdfast root key mac v1');

/** The data needs a root key that this node does not use. `id` is undefined for one that was never rotated. */
export class OtherRootKey extends Refusal {
  readonly id: string | undefined;

  constructor(chain: Bytes | undefined) {
    super(400, 'the keyring is under another root key');
    this.id = chain && rootKeyInfoIn(chain).id;
  }
}

/** Returns the ID of a root key. It is public, being a one-way function of 256 random bits. */
export function rootKeyId(crypto: Crypto, rootKey: Bytes): string {
  return toHex(crypto.hkdf(rootKey, EMPTY, ID_INFO, ID_BYTES));
}

/** Parses a value of ROOT_KEYS_KEY. It needs no key, so the result is not authenticated. */
export function rootKeyInfoIn(stored: Bytes): RootKeyInfo {
  return parseChain(stored).info;
}

export class RootKeys {
  readonly present: Bytes;
  readonly info: RootKeyInfo;
  /** The value of ROOT_KEYS_KEY. Undefined before the first rotation. */
  readonly chain: Bytes | undefined;
  /**
   * The lowest key term (version) that the barrier still accepts for values outside the storage, such as batch tokens. A rotation
   * raises it to revoke them.
   */
  readonly cipherTermMin: number;
  readonly #crypto: Crypto;
  /** By ID, the present one first. */
  readonly #held: ReadonlyMap<string, Bytes>;

  /** Copies the keys. */
  constructor(crypto: Crypto, present: Bytes, chain?: Bytes, others: Iterable<Bytes> = []) {
    assert(present.length === KEY_BYTES, 'a root key has 32 bytes');
    const id = rootKeyId(crypto, present);
    const parsed = chain && parseChain(chain);
    this.present = present.slice();
    this.info = parsed?.info ?? { id, generation: 1, time: undefined, retired: [] };
    this.chain = chain?.slice();
    this.cipherTermMin = parsed?.cipherTermMin ?? 0;
    this.#crypto = crypto;
    const held = new Map([[id, this.present]]);
    for (const key of others) {
      const other = rootKeyId(crypto, key);
      if (!held.has(other)) held.set(other, key.slice());
    }
    this.#held = held;
  }

  /** Decrypts the stored root keys with `present`. Throws OtherRootKey unless the chain is encrypted under that key. */
  static open(crypto: Crypto, present: Bytes, { chain, kept }: StoredRootKeys): RootKeys {
    const parsed = chain && parseChain(chain);
    const retired = parsed
      ? openKeys(crypto, present, envelopeContextOf(ROOT_KEYS_KEY, parsed.header), parsed.envelope)
      : [];
    if (retired === undefined) throw new OtherRootKey(chain);
    // Kept keys that do not decrypt are stored under a retired key. They can be ignored, because the rotation added them all to
    // the chain.
    const others = [
      ...retired,
      ...((kept && openKeys(crypto, present, envelopeContextOf(KEPT_ROOT_KEYS_KEY), kept)) ?? []),
    ];
    try {
      return new RootKeys(crypto, present, chain, others);
    } finally {
      others.forEach(wipe);
    }
  }

  copy(): RootKeys {
    return new RootKeys(this.#crypto, this.present, this.chain, this.#held.values());
  }

  /** Returns the root keys after a rotation to `next`, which retires all of these. */
  rotatedTo(
    next: Bytes,
    entropy: Entropy,
    time: number,
    cipherTermMin: number = this.cipherTermMin,
  ): RootKeys {
    // The cluster's first root key stays last in the list, after any kept keys. That position is the only way to identify the key
    // of data that has no chain.
    const first = this.info.retired.at(-1) ?? this.info.id;
    const ids = [
      rootKeyId(this.#crypto, next),
      ...[...this.#held.keys()].filter((id) => id !== first),
      first,
    ];
    const out = new BinaryWriter()
      .uint8(VERSION)
      .uint32(this.info.generation + 1)
      .uint64(time)
      .uint32(cipherTermMin)
      .uint32(this.#held.size);
    for (const id of ids) out.raw(fromHex(id) ?? EMPTY);
    const header = out.finish();
    const chain = concat(header, this.#sealUnder(next, envelopeContextOf(ROOT_KEYS_KEY, header), entropy));
    return new RootKeys(this.#crypto, next, chain, this.#held.values());
  }

  /** Returns the value of KEPT_ROOT_KEYS_KEY for a cluster that switches to another cluster's root key `next`. */
  keptUnder(next: Bytes, entropy: Entropy): Bytes {
    return this.#sealUnder(next, envelopeContextOf(KEPT_ROOT_KEYS_KEY), entropy);
  }

  /** Returns the key `id`, which this object still owns. */
  held(id: string): Bytes | undefined {
    return this.#held.get(id);
  }

  /** Opens a stored keyring under any of the keys, and gives that key too, still owned by this object. */
  openKeyring(sealed: Bytes): { readonly keyring: Keyring; readonly rootKey: Bytes } | undefined {
    for (const rootKey of this.#held.values()) {
      const keyring = openKeyring(sealed, rootKey, this.#crypto);
      if (keyring !== undefined) return { keyring, rootKey };
    }
    return undefined;
  }

  /** Re-encrypts a stored keyring under the root key `target`. One that none of the keys opens is returned unchanged. */
  reseal(sealed: Bytes, entropy: Entropy, target: Bytes = this.present): Bytes {
    const opened = this.openKeyring(sealed);
    if (opened === undefined) return sealed;
    const resealed =
      opened.rootKey === target ? sealed : sealKeyring(opened.keyring, target, this.#crypto, entropy);
    wipeKeyring(opened.keyring);
    return resealed;
  }

  /**
   * Returns the handles of this cluster's keyring. A leaked root key yields the oldest data key, so the unreplicated `own/`
   * entries stop using that key at the first rotation.
   */
  handlesOf(keyring: Keyring): OpenKeyring {
    const handles = handlesOf(keyring, this.#crypto);
    if (this.#held.size === 1) return handles;
    const derived = [...this.#held].map(([id, key]) => ({
      // Odd, so never 0.
      term: (Number.parseInt(id.slice(0, 8), 16) | 1) >>> 0,
      handle: this.#derive<AeadKey>(key, keyring.id, OWN_INFO, (bytes) => this.#crypto.aeadKey(bytes)),
    }));
    return { ...handles, own: this.chain ? [...derived, ...handles.own] : [...handles.own, ...derived] };
  }

  /** Returns the MAC of `message` under a key derived from the root key `id`. Undefined if that is not held. */
  mac(id: string, message: Bytes): Bytes | undefined {
    const key = this.#held.get(id);
    return key && this.#derive(key, EMPTY, MAC_INFO, (bytes) => this.#crypto.macKey(bytes).mac(message));
  }

  wipe(): void {
    for (const key of this.#held.values()) wipe(key);
  }

  #derive<T>(key: Bytes, salt: Bytes, info: Bytes, use: (derived: Bytes) => T): T {
    const derived = this.#crypto.hkdf(key, salt, info, KEY_BYTES);
    try {
      return use(derived);
    } finally {
      wipe(derived);
    }
  }

  #sealUnder(next: Bytes, context: EnvelopeContext, entropy: Entropy): Bytes {
    const plain = concat(EMPTY, ...this.#held.values());
    try {
      return sealEnvelope(this.#crypto.aeadKey(next), 0, context, plain, entropy);
    } finally {
      wipe(plain);
    }
  }
}

function envelopeContextOf(key: string, header: Bytes = EMPTY): EnvelopeContext {
  return { use: USE_KEYRING, barrierId: EMPTY, name: concat(utf8(key), header) };
}

function openKeys(
  crypto: Crypto,
  rootKey: Bytes,
  context: EnvelopeContext,
  envelope: Bytes,
): readonly Bytes[] | undefined {
  const plain = openEnvelope(crypto.aeadKey(rootKey), context, envelope);
  return (
    plain &&
    Array.from({ length: plain.length / KEY_BYTES }, (_, n) =>
      plain.subarray(n * KEY_BYTES, (n + 1) * KEY_BYTES),
    )
  );
}

function parseChain(stored: Bytes): Chain {
  try {
    const input = new BinaryReader(stored);
    const version = input.uint8();
    if (version !== VERSION) throw new Fault(`the list of root keys has the unknown version ${version}`);
    const [generation, time, cipherTermMin, count] = [
      input.uint32(),
      input.uint64(),
      input.uint32(),
      input.uint32(),
    ];
    const id = toHex(input.view(ID_BYTES));
    const retired: string[] = [];
    while (retired.length < count) retired.push(toHex(input.view(ID_BYTES)));
    const header = stored.subarray(0, stored.length - input.left);
    return {
      info: { id, generation, time, retired },
      cipherTermMin,
      header,
      envelope: input.view(input.left),
    };
  } catch (error) {
    throw error instanceof MalformedBinary ? new Fault('the list of root keys is damaged') : error;
  }
}
