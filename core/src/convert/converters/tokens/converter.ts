/** The token store and the leases of a namespace. Each token and each lease is one item, and no two write the same key. */
import type { Converter, Section } from '../../contract/converter.ts';
import { convertBatchKeys, convertHmacKey, convertWrappingKey } from './keys.ts';
import { convertLease } from './lease.ts';
import { convertRole } from './role.ts';
import { LEASES } from './source-lease.ts';
import { ACCESSORS, SALT, TOKENS } from './source-token.ts';
import { convertToken } from './token.ts';

const OF_ROOT: readonly Section[] = [
  // Batch tokens have no entry, and every source has a salt.
  { entries: SALT, path: () => '/sys/import/batch-tokens', convert: convertBatchKeys },
  { entries: 'core/index-header-hmac-key', convert: convertHmacKey },
  { entries: 'core/wrapping/jwtkey', path: () => '/sys/wrapping/pubkey', convert: convertWrappingKey },
  {
    entries: 'core/sscGenCounter/',
    skipped: 'it dates the WAL indexes in long tokens, which mean nothing here',
  },
];

const OF_CHILDREN: readonly Section[] = [{ entries: SALT, skipped: 'tokens are found by it' }];

const OF_ALL: readonly Section[] = [
  { entries: 'sys/token/roles/', path: (name) => `roles/${name}`, convert: convertRole },
  { entries: TOKENS, convert: convertToken, isDispensable: true },
  { entries: LEASES, convert: convertLease },
  { entries: `${LEASES}auth/`, skipped: 'each token reads its lease' },
  ...[ACCESSORS, 'sys/token/parent/', 'sys/expire/token/'].map((entries) => ({
    entries,
    skipped: 'an index',
  })),
];

export const tokenConverter: Converter = {
  sections: ({ entry }) => [...(entry.namespace === undefined ? OF_ROOT : OF_CHILDREN), ...OF_ALL],
};
