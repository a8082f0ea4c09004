/** Converts a TOTP secrets mount from Vault or OpenBao. Vault keeps used codes only in memory. */

import { KEY_FIELDS } from '../../../backends/engines/totp/key.ts';
import { shownFields } from '../../../model/logical/field-table.ts';
import type { Json } from '../../../model/logical/request.ts';
import type { Converter } from '../../contract/converter.ts';
import { entryOf } from '../../contract/fields.ts';
import type { Stored } from '../../source/stored.ts';
import { writeSection } from './entries.ts';

/** The algorithms, indexed by their stored numbers. */
export const ALGORITHMS = ['SHA1', 'SHA256', 'SHA512'];

export const totpConverter: Converter = {
  sections: () => [writeSection('key/', 'keys/', requestFields)],
};

function requestFields(stored: Stored): Json {
  const key = entryOf(KEY_FIELDS, stored);
  const algorithm = ALGORITHMS[stored.number('algorithm')] ?? 'unknown';
  return { ...shownFields(KEY_FIELDS, key), skew: key.skew, algorithm, key: stored.text('key') };
}
