/** Converts a TOTP secrets mount from Vault or OpenBao. Vault keeps used codes only in memory. */
import type { Converter } from '../../contract/converter.ts';
import { writeSection } from './entries.ts';

/** The algorithms, indexed by their stored numbers. */
export const ALGORITHMS = ['SHA1', 'SHA256', 'SHA512'];

export const totpConverter: Converter = {
  sections: () => [
    writeSection('key/', 'keys/', (stored) => ({
      key: stored.text('key'),
      issuer: stored.text('issuer'),
      account_name: stored.text('account_name'),
      algorithm: ALGORITHMS[stored.number('algorithm')] ?? 'unknown',
      period: stored.number('period'),
      digits: stored.number('digits'),
      skew: stored.number('skew'),
    })),
  ],
};
