/**
 * The keys that encrypt entries, by term (key version). A lineage is all clusters that descend from one initialization, and a
 * branch is the history of one of them after they diverged. Stored encrypted under the root key; memory keeps only handles of the
 * keys, and their bytes are wiped at once.
 *
 * Plain form (binary, so that it can be wiped):
 *   version 1 | 16 bytes barrier id | active term | count | count x (term, 8 bytes install time ms, 32 bytes key)
 */
import { assert } from '../../base/assert.ts';
import { BinaryReader, BinaryWriter } from '../../base/binary.ts';
import { type Bytes, EMPTY, equalConstantTime, utf8, wipe } from '../../base/bytes.ts';
import type { AeadKey, Crypto, MacKey } from '../../base/crypto.ts';
import type { Entropy } from '../../base/env.ts';
import { Fault } from '../../base/refusal.ts';
import { KEYRING_KEY } from './barrier.ts';
import { openEnvelope, sealEnvelope, USE_KEYRING } from './envelope.ts';
import { isSetKey } from './set-keys.ts';

const VERSION = 1;
const ID_BYTES = 16;
export const KEY_BYTES = 32;
/** The term in the keyring's own envelope, which is not encrypted under any term's key. */
const KEYRING_TERM = 0;
/** The term in the envelopes of `own/` entries, which are encrypted under a derived key and not under any term's key. */
const OWN_TERM = 0;
const OWN_INFO = utf8('holdfast own entries v1');
const KEPT_INFO = utf8('holdfast kept keyrings v1');
const LINEAGE_INFO = utf8('holdfast lineage proof v1');
const ENVELOPE_CONTEXT = { use: USE_KEYRING, barrierId: EMPTY, name: utf8(KEYRING_KEY) } as const;

type Term = { readonly term: number; readonly installTime: number; readonly key: Bytes };

/** A keyring with its keys in clear. Wipe it with `wipeKeyring`. */
export type Keyring = { readonly id: Bytes; readonly active: number; readonly terms: readonly Term[] };

/** A keyring ready for use. */
export type OpenKeyring = {
  readonly id: Bytes;
  /**
   * The keys for entries below `own/`, which are never replicated. The first key encrypts. Until the root key is rotated it is
   * derived from the oldest key, which keyrings of one lineage share for ever: what a cluster keeps for itself stays readable
   * when a repair replaces its keyring by that of another branch. `root-keys.ts` adds the later ones.
   */
  readonly own: readonly { readonly term: number; readonly handle: AeadKey }[];
  /**
   * The key that encrypts a keyring which is saved with the data of another branch, such as stranded writes. It is used until the
   * root key is rotated.
   */
  readonly kept: AeadKey;
  /** A MAC key with which clusters of one lineage authenticate each other's messages. Also derived from the oldest key. */
  readonly lineage: MacKey;
  readonly active: number;
  readonly installTime: number;
  readonly handles: ReadonlyMap<number, AeadKey>;
  /** The keyring of this cluster's performance replication set. */
  readonly set?: OpenKeyring | undefined;
};

/** The keyring that encrypts the entry `key`. */
export function keyringFor(keyring: OpenKeyring, key: string): OpenKeyring {
  return keyring.set !== undefined && isSetKey(key) ? keyring.set : keyring;
}

/** Creates a keyring with a random ID and one key. */
export function createKeyring(entropy: Entropy, now: number): Keyring {
  const first = { term: 1, installTime: now, key: entropy.bytes(KEY_BYTES) };
  return { id: entropy.bytes(ID_BYTES), active: 1, terms: [first] };
}

/** Returns `keyring` with a new active key. */
export function withNewTerm(keyring: Keyring, entropy: Entropy, now: number, above = 0): Keyring {
  const term = Math.max(above, ...keyring.terms.map((each) => each.term)) + 1;
  const added = { term, installTime: now, key: entropy.bytes(KEY_BYTES) };
  return { id: keyring.id, active: term, terms: [...keyring.terms, added] };
}

/** Merges two keyrings of the same origin. The highest term is active, and `kept` wins where both have a term. */
export function mergedKeyring(kept: Keyring, other: Keyring): Keyring {
  assert(equalConstantTime(kept.id, other.id), 'merged keyrings have one barrier ID');
  const known = new Set(kept.terms.map(({ term }) => term));
  const terms = [...kept.terms, ...other.terms.filter(({ term }) => !known.has(term))];
  return { id: kept.id, active: Math.max(kept.active, other.active), terms };
}

/** The stored form of `keyring` under `rootKey`. */
export function sealKeyring(keyring: Keyring, rootKey: Bytes, crypto: Crypto, entropy: Entropy): Bytes {
  return sealKeyringWith(keyring, crypto.aeadKey(rootKey), entropy);
}

/** Like `sealKeyring`, with a key handle. */
export function sealKeyringWith(keyring: Keyring, handle: AeadKey, entropy: Entropy): Bytes {
  const out = new BinaryWriter(64 + 64 * keyring.terms.length)
    .uint8(VERSION)
    .raw(keyring.id)
    .uint32(keyring.active)
    .uint32(keyring.terms.length);
  for (const { term, installTime, key } of keyring.terms) out.uint32(term).uint64(installTime).raw(key);
  const plain = out.finish();
  try {
    return sealEnvelope(handle, KEYRING_TERM, ENVELOPE_CONTEXT, plain, entropy);
  } finally {
    wipe(plain);
    out.wipe();
  }
}

/** Decrypts the keyring in `sealed`. Returns undefined if `rootKey` is the wrong key. Throws Fault for an unknown version. */
export function openKeyring(sealed: Bytes, rootKey: Bytes, crypto: Crypto): Keyring | undefined {
  if (rootKey.length !== KEY_BYTES) return undefined;
  return openKeyringWith(sealed, crypto.aeadKey(rootKey));
}

/** Like `openKeyring`, with a key handle. Returns undefined for a wrong key. */
export function openKeyringWith(sealed: Bytes, handle: AeadKey): Keyring | undefined {
  const plain = openEnvelope(handle, ENVELOPE_CONTEXT, sealed);
  if (plain === undefined) return undefined;
  try {
    const input = new BinaryReader(plain);
    const version = input.uint8();
    if (version !== VERSION) throw new Fault(`the keyring has the unknown version ${version}`);
    const id = input.raw(ID_BYTES);
    const active = input.uint32();
    const count = input.uint32();
    const terms: Term[] = [];
    for (let i = 0; i < count; i++) {
      terms.push({ term: input.uint32(), installTime: input.uint64(), key: input.raw(KEY_BYTES) });
    }
    return { id, active, terms };
  } finally {
    wipe(plain);
  }
}

/** Handles of the keys in `keyring`, whose own bytes can then be wiped. */
export function handlesOf(keyring: Keyring, crypto: Crypto): OpenKeyring {
  const handles = new Map(keyring.terms.map(({ term, key }) => [term, crypto.aeadKey(key)]));
  const active = keyring.terms.find(({ term }) => term === keyring.active);
  assert(active !== undefined, 'the active key is not in the keyring');
  const oldest = keyring.terms.reduce((a, b) => (a.term <= b.term ? a : b));
  const derived = <K>(info: Bytes, handle: (key: Bytes) => K): K => {
    const bytes = crypto.hkdf(oldest.key, keyring.id, info, KEY_BYTES);
    try {
      return handle(bytes);
    } finally {
      wipe(bytes);
    }
  };
  const own = derived(OWN_INFO, (key) => crypto.aeadKey(key));
  const kept = derived(KEPT_INFO, (key) => crypto.aeadKey(key));
  const lineage = derived(LINEAGE_INFO, (key) => crypto.macKey(key));
  return {
    id: keyring.id,
    own: [{ term: OWN_TERM, handle: own }],
    kept,
    lineage,
    active: active.term,
    installTime: active.installTime,
    handles,
  };
}

export function wipeKeyring(keyring: Keyring): void {
  for (const { key } of keyring.terms) wipe(key);
}
