/**
 * Named keys of identity tokens, and where they live. Everything is `shared/`: after a promotion the same keys sign.
 *
 *   oidc/key/<name>                  the named key with its private halves
 *   oidc/key-role/<key>/<role>       which roles use it: only their keys are published
 *   oidc/key-client/<key>/<client>   the same for the clients of providers
 *
 * A named key holds the pair that signs and the one that signs next. Both are published, so that services which cache the key set
 * know every key before it signs; a replaced one stays published until its tokens have expired.
 */

import { identityOidcKey } from '@holdfast/api/endpoints/identity-oidc';
import { toBase64 } from '../../../../base/bytes.ts';
import type { Requester } from '../../../../base/crypto.ts';
import { uuid } from '../../../../base/ids.ts';
import type { Jwk, KeyType, SignatureScheme } from '../../../../base/keys.ts';
import { badRequest, Fault, Refusal } from '../../../../base/refusal.ts';
import type { ExternalContext } from '../../../../model/logical/external-call.ts';
import { type Entry, rowsOf, SAME } from '../../../../model/logical/field-table.ts';
import { getFrozenKeys, putJson } from '../../../../storage/barrier/json-entry.ts';
import type { ReadTx, Tx } from '../../../../storage/barrier/store.ts';

export type Algorithm = 'RS256' | 'RS384' | 'RS512' | 'ES256' | 'ES384' | 'ES512' | 'EdDSA';

/** RFC 7518 and RFC 8037, in the order in which Vault names them. RSA keys have the 2048 bits that Vault's have. */
export const ALGORITHMS: Readonly<
  Record<Algorithm, { readonly type: KeyType; readonly scheme: SignatureScheme }>
> = {
  RS256: { type: 'rsa-2048', scheme: { kind: 'rsa-pkcs1v15', hash: 'sha2-256' } },
  RS384: { type: 'rsa-2048', scheme: { kind: 'rsa-pkcs1v15', hash: 'sha2-384' } },
  RS512: { type: 'rsa-2048', scheme: { kind: 'rsa-pkcs1v15', hash: 'sha2-512' } },
  ES256: { type: 'ecdsa-p256', scheme: { kind: 'ecdsa', hash: 'sha2-256', form: 'jws' } },
  ES384: { type: 'ecdsa-p384', scheme: { kind: 'ecdsa', hash: 'sha2-384', form: 'jws' } },
  ES512: { type: 'ecdsa-p521', scheme: { kind: 'ecdsa', hash: 'sha2-512', form: 'jws' } },
  EdDSA: { type: 'ed25519', scheme: { kind: 'ed25519' } },
};

/** A public key as the key set shows it. */
export type PublicKey = Jwk & { readonly kid: string; readonly alg: Algorithm; readonly use: 'sig' };

export type KeyPair = {
  readonly publicKey: PublicKey;
  /** PKCS#8 DER as base64. Secret. */
  readonly privateKey: string;
};

const field = rowsOf(identityOidcKey.fields);

export const KEY_FIELDS = {
  algorithm: field('algorithm', { vault: 'signing_algorithm', parse: knownAlgorithm }),
  allowedClientIds: field('allowed_client_ids', { vault: SAME }),
  rotationPeriodMs: field('rotation_period', { vault: SAME }),
  verificationTtlMs: field('verification_ttl', { vault: SAME }),
};

export type NamedKey = Entry<typeof KEY_FIELDS> & {
  /** Absent in the key `default` until a role or a client uses it. */
  readonly pairs?: { readonly signing: KeyPair; readonly next: KeyPair };
  /** Former signing keys, which stay published until `expireTime`. */
  readonly replaced: readonly { readonly publicKey: PublicKey; readonly expireTime: number }[];
  /** ms since 1970; 0 while there are no pairs. */
  readonly nextRotation: number;
};

const ROOT = 'shared/identity/oidc/';
export const KEYS = `${ROOT}key/`;
const DAY_MS = 24 * 60 * 60 * 1000;

/** The limit for one named key. Rotation by time alone leaves at most ten. */
const REPLACED_KEYS_MAX = 200;

export const DEFAULT_KEY_NAME = 'default';

const DEFAULT_KEY: NamedKey = {
  algorithm: 'RS256',
  rotationPeriodMs: DAY_MS,
  verificationTtlMs: DAY_MS,
  allowedClientIds: ['*'],
  replaced: [],
  nextRotation: 0,
};

/** Returns the key called `name`, or undefined. `default` always exists. */
export async function getNamedKey(tx: ReadTx, name: string): Promise<NamedKey | undefined> {
  const stored = await getFrozenKeys<NamedKey>(tx, `${KEYS}${name}`);
  return stored ?? (name === DEFAULT_KEY_NAME ? DEFAULT_KEY : undefined);
}

export function putNamedKey(tx: Tx, name: string, key: NamedKey): void {
  putJson(tx, `${KEYS}${name}`, key);
}

export function deleteNamedKey(tx: Tx, name: string): void {
  tx.delete(`${KEYS}${name}`);
}

export async function listNamedKeys(tx: ReadTx): Promise<readonly string[]> {
  return [...new Set([DEFAULT_KEY_NAME, ...(await tx.list(KEYS))])].sort();
}

/** The kinds of item that sign with a named key. */
export type KeyUser = 'role' | 'client';
export const KEY_USERS: readonly KeyUser[] = ['role', 'client'];

/** Returns the index key of a key's user. Without a name, it is the prefix of all such users. */
function keyUserKey(kind: KeyUser, key: string, name = ''): string {
  return `${ROOT}key-${kind}/${key}/${name}`;
}

/** Names of the roles or clients that use the key. */
export function usersOfKey(
  tx: ReadTx,
  kind: KeyUser,
  key: string,
  limit?: number,
): Promise<readonly string[]> {
  return tx.list(keyUserKey(kind, key), limit === undefined ? {} : { limit });
}

/** Records that a role or client now uses the key `to` instead of `from`; undefined means none. */
export function moveKeyUser(
  tx: Tx,
  kind: KeyUser,
  name: string,
  from: string | undefined,
  to: string | undefined,
): void {
  if (from === to) return;
  if (from !== undefined) tx.delete(keyUserKey(kind, from, name));
  if (to !== undefined) putJson(tx, keyUserKey(kind, to, name), true);
}

/** Refusal 400 for the deletion of a key, scope or assignment that has `users`. */
export function checkUnused(kind: string, name: string, userKind: string, users: readonly string[]): void {
  if (users.length === 0) return;
  throw badRequest(
    `unable to delete ${kind} "${name}" because it is currently referenced by these ${userKind}s: ${users.join(', ')}`,
  );
}

/** Whether a key or a provider allows the client `id`. */
export function allowsClient({ allowedClientIds }: Pick<NamedKey, 'allowedClientIds'>, id: string): boolean {
  return allowedClientIds.includes('*') || allowedClientIds.includes(id);
}

type KeygenContext = Pick<ExternalContext, 'env'> & Requester;

export async function newPair(context: KeygenContext, algorithm: Algorithm): Promise<KeyPair> {
  const { env } = context;
  const { keys } = env.crypto;
  const der = await keys.generate(ALGORITHMS[algorithm].type, context);
  const publicHalf = keys.read(der)?.publicKey;
  if (publicHalf === undefined) throw new Fault('a key that was just made could not be read');
  const jwk = keys.toJwk(publicHalf);
  return {
    publicKey: { ...jwk, kid: uuid(env.entropy), alg: algorithm, use: 'sig' },
    privateKey: toBase64(der),
  };
}

/** The key pairs that a request will need. Generation is slow, so it happens before the transaction that stores them. */
export type PairRequest = { readonly algorithm: Algorithm; readonly count: number };
export type GeneratedPairs = { readonly algorithm: Algorithm; readonly pairs: readonly KeyPair[] };

export async function generatePairs(
  { algorithm, count }: PairRequest,
  context: KeygenContext,
): Promise<GeneratedPairs> {
  const pairs: KeyPair[] = [];
  while (pairs.length < count) pairs.push(await newPair(context, algorithm));
  return { algorithm, pairs };
}

/** Returns the pairs that a new user of `key` must generate: the key `default` has none before its first user. */
export function lackingPairs({ algorithm, pairs }: NamedKey): PairRequest {
  return { algorithm, count: pairs === undefined ? 2 : 0 };
}

/** Stores the generated pairs, unless the key has some by now. */
export function ensurePairs(
  tx: Tx,
  name: string,
  key: NamedKey,
  generated: GeneratedPairs,
  now: number,
): void {
  if (key.pairs === undefined)
    putNamedKey(tx, name, replacePairs(key, bothPairs(generated, key.algorithm), now));
}

/** Returns the two pairs for a key that has none of `algorithm`. Throws Refusal 409 if the key changed while they were generated. */
export function bothPairs(generated: GeneratedPairs, algorithm: Algorithm): NonNullable<NamedKey['pairs']> {
  const [signing, next] = generated.pairs;
  if (generated.algorithm !== algorithm || signing === undefined || next === undefined)
    throw changedMeanwhile();
  return { signing, next };
}

/** Like `bothPairs`, for the one pair that a rotation needs. */
export function onePair(generated: GeneratedPairs, algorithm: Algorithm): KeyPair {
  const [pair] = generated.pairs;
  if (generated.algorithm !== algorithm || pair === undefined) throw changedMeanwhile();
  return pair;
}

function changedMeanwhile(): Refusal {
  return new Refusal(409, 'another request changed the key at the same time; try again');
}

/** Returns `key` after a rotation: its former next pair now signs, and the pair `next` will follow it. */
export function rotated(
  key: NamedKey & { readonly pairs: NonNullable<NamedKey['pairs']> },
  next: KeyPair,
  now: number,
  verificationTtlMs: number = key.verificationTtlMs,
): NamedKey {
  return replacePairs(key, { signing: key.pairs.next, next }, now, verificationTtlMs);
}

/** Returns `key` with new pairs. The former signing key stays published for as long as its tokens may live. */
export function replacePairs(
  key: NamedKey,
  pairs: NonNullable<NamedKey['pairs']>,
  now: number,
  verificationTtlMs: number = key.verificationTtlMs,
): NamedKey {
  const old = key.pairs?.signing.publicKey;
  const replaced = old === undefined ? [] : [{ publicKey: old, expireTime: now + verificationTtlMs }];
  const live = [...key.replaced, ...replaced].filter(({ expireTime }) => expireTime > now);
  if (live.length > REPLACED_KEYS_MAX) {
    throw badRequest(
      `${REPLACED_KEYS_MAX} replaced keys are still published; wait until the oldest expire, or rotate with a short verification_ttl`,
    );
  }
  return { ...key, pairs, replaced: live, nextRotation: now + key.rotationPeriodMs };
}

/** Returns the public keys with which services may verify tokens of `key`. */
export function publicKeys(key: NamedKey, now: number): readonly PublicKey[] {
  if (key.pairs === undefined) return [];
  const live = key.replaced.filter(({ expireTime }) => expireTime > now);
  return [key.pairs.signing.publicKey, key.pairs.next.publicKey, ...live.map(({ publicKey }) => publicKey)];
}

function knownAlgorithm(name: string): Algorithm {
  if (!Object.hasOwn(ALGORITHMS, name)) throw badRequest(`unknown signing algorithm "${name}"`);
  return name as Algorithm;
}
