/** Exports a TOTP secrets mount to Vault or OpenBao (the target). */

import { toBase32 } from '../../../backends/engines/totp/base32.ts';
import { KEY_FIELDS, KEYS, type Key } from '../../../backends/engines/totp/key.ts';
import { currentPeriod } from '../../../backends/engines/totp/periods.ts';
import { SPENT, SPENT_FOR } from '../../../backends/engines/totp/spent.ts';
import { assert } from '../../../base/assert.ts';
import { fromBase64 } from '../../../base/bytes.ts';
import type { Json } from '../../../model/logical/request.ts';
import { getJson } from '../../../storage/barrier/json-entry.ts';
import type { Exporter, ExportItem } from '../../contract/exporter.ts';
import { decisionsOf, fieldsOf } from '../../contract/fields.ts';
import { entrySection } from '../entry-section.ts';
import { ALGORITHMS } from './totp.ts';

export const totpExporter: Exporter = {
  sections: () => [
    entrySection({ keys: KEYS, path: 'keys/', target: 'key/' }, 'nothing', keyFields),
    {
      keys: SPENT,
      skipped: 'the target keeps used codes only in memory; a key tells of those that are still valid',
    },
    { keys: SPENT_FOR, skipped: 'an index of the used codes' },
  ],
};

async function keyFields(item: ExportItem): Promise<Json> {
  const key = item.json<Key>();
  const secret = fromBase64(key.secret);
  assert(secret !== undefined, 'a stored key is base64');
  const spent = (await getJson<readonly number[]>(item.view, SPENT + item.name)) ?? [];
  if (spent.some((period) => period + key.skew >= currentPeriod(item.env, key)))
    item.report(
      'warning',
      'a code that was just used is valid once more on the target; wait three periods of the key before clients use the target',
    );
  return fieldsOf(key, {
    ...decisionsOf(KEY_FIELDS),
    secret: () => ({ key: toBase32(secret) }),
    algorithm: (name) => ({ algorithm: ALGORITHMS.indexOf(name) }),
  });
}
