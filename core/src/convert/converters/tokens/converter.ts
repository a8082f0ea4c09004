/**
 * Converts the token store and the leases of a namespace from Vault or OpenBao. Each token and each lease is one item, and no two
 * write the same key.
 */
import type { Converter, Section } from '../../contract/converter.ts';
import { convertBatchKeys, convertHmacKey, convertWrappingKey, HMAC_KEY, WRAPPING_KEY } from './keys.ts';
import { convertLease } from './lease.ts';
import { convertRole, TOKEN_ROLES } from './role.ts';
import { LEASES, LEASES_BY_TOKEN } from './source-lease.ts';
import { ACCESSORS, PARENTS, SALT, TOKENS } from './source-token.ts';
import { convertToken } from './token.ts';

const OF_ROOT: readonly Section[] = [
  // Batch tokens have no entry, so their keys are converted with the salt, which always exists.
  { entries: SALT, path: '/sys/import/batch-tokens', convert: convertBatchKeys },
  { entries: HMAC_KEY, convert: convertHmacKey },
  { entries: WRAPPING_KEY, path: '/sys/wrapping/pubkey', convert: convertWrappingKey },
  {
    entries: 'core/sscGenCounter/',
    skipped: 'it dates the WAL indexes in long tokens, which mean nothing here',
  },
];

const OF_CHILDREN: readonly Section[] = [{ entries: SALT, skipped: 'tokens are found by it' }];

const OF_ALL: readonly Section[] = [
  { entries: TOKEN_ROLES, path: 'roles/', convert: convertRole },
  { entries: TOKENS, convert: convertToken, isDispensable: true },
  { entries: LEASES, convert: convertLease },
  { entries: `${LEASES}auth/`, skipped: 'each token reads its lease' },
  ...[ACCESSORS, PARENTS, LEASES_BY_TOKEN].map((entries) => ({ entries, skipped: 'an index' })),
];

export const tokenConverter: Converter = {
  sections: ({ entry }) => [...(entry.namespace === undefined ? OF_ROOT : OF_CHILDREN), ...OF_ALL],
};
