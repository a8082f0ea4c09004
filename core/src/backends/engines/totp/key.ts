/** A key as it is stored, at `key/<name>`. */
import { getFrozenJson } from '../../../storage/barrier/json-entry.ts';
import type { ReadTx } from '../../../storage/barrier/store.ts';
import { accountName } from '../account-name.ts';

export const KEYS = 'key/';

export const HASHES = { SHA1: 'sha1', SHA256: 'sha2-256', SHA512: 'sha2-512' } as const;

/** HMAC hashes every key beyond 128 bytes down to 64 at most. */
export const KEY_BYTES_MAX = 1024;

export type Key = {
  /** base64. Secret. */
  readonly secret: string;
  readonly issuer: string;
  readonly accountName: string;
  readonly periodSeconds: number;
  readonly algorithm: keyof typeof HASHES;
  readonly digits: number;
  readonly skew: number;
};

export function isAlgorithm(name: string): name is Key['algorithm'] {
  return Object.hasOwn(HASHES, name);
}

export function getKey(view: ReadTx, name: string): Promise<Key | undefined> {
  return getFrozenJson<Key>(view, KEYS + accountName(name));
}
