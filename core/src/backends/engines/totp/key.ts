/** A key as it is stored, at `key/<name>`. */

import { totpKey } from '@holdfast/api/endpoints/totp';
import { computed, type Entry, hidden, rowsOf, SAME } from '../../../model/logical/field-table.ts';
import { getFrozenJson } from '../../../storage/barrier/json-entry.ts';
import type { ReadTx } from '../../../storage/barrier/store.ts';
import { accountName } from '../account-name.ts';

export const KEYS = 'key/';

export const HASHES = { SHA1: 'sha1', SHA256: 'sha2-256', SHA512: 'sha2-512' } as const;

/** HMAC hashes every key beyond 128 bytes down to 64 at most. */
export const KEY_BYTES_MAX = 1024;

const field = rowsOf(totpKey.fields);

export const KEY_FIELDS = {
  issuer: field('issuer', { vault: SAME }),
  accountName: field('account_name', { vault: SAME }),
  periodSeconds: { api: 'period', type: 'int', vault: SAME, parse: (ms: number) => Math.floor(ms / 1000) },
  algorithm: computed<keyof typeof HASHES>(),
  digits: field('digits', { vault: SAME }),
  skew: field('skew', { vault: SAME, show: hidden }),
} as const;

/** `secret` is base64. */
export type Key = Entry<typeof KEY_FIELDS> & { readonly secret: string };

export function isAlgorithm(name: string): name is Key['algorithm'] {
  return Object.hasOwn(HASHES, name);
}

export function getKey(view: ReadTx, name: string): Promise<Key | undefined> {
  return getFrozenJson<Key>(view, KEYS + accountName(name));
}
