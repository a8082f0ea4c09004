/** Exports a TOTP secrets mount to Vault or OpenBao (the target). */
import { toBase32 } from '../../../backends/engines/totp/base32.ts';
import { KEYS, type Key } from '../../../backends/engines/totp/key.ts';
import { currentPeriod } from '../../../backends/engines/totp/periods.ts';
import { SPENT, SPENT_FOR } from '../../../backends/engines/totp/spent.ts';
import { assert } from '../../../base/assert.ts';
import { fromBase64 } from '../../../base/bytes.ts';
import { getJson } from '../../../storage/barrier/json-entry.ts';
import type { Exporter, ExportItem } from '../../contract/exporter.ts';
import { fieldsOf } from '../../contract/fields.ts';
import { ALGORITHMS } from './totp.ts';

export const totpExporter: Exporter = {
  sections: () => [
    { keys: KEYS, path: 'keys/', export: exportKey, ifLeftOut: 'nothing' },
    {
      keys: SPENT,
      skipped: 'the target keeps used codes only in memory; a key tells of those that are still valid',
    },
    { keys: SPENT_FOR, skipped: 'an index of the used codes' },
  ],
};

async function exportKey(item: ExportItem): Promise<void> {
  const path = `keys/${item.name}`;
  const key = item.json<Key>();
  const secret = fromBase64(key.secret);
  assert(secret !== undefined, 'a stored key is base64');
  item.put(
    `key/${item.name}`,
    fieldsOf(key, {
      secret: () => ({ key: toBase32(secret) }),
      issuer: 'issuer',
      accountName: 'account_name',
      periodSeconds: 'period',
      algorithm: (name) => ({ algorithm: ALGORITHMS.indexOf(name) }),
      digits: 'digits',
      skew: 'skew',
    }),
  );
  const spent = (await getJson<readonly number[]>(item.view, SPENT + item.name)) ?? [];
  if (spent.some((period) => period + key.skew >= currentPeriod(item.env, key)))
    item.report(
      'warning',
      'a code that was just used is valid once more on the target; wait three periods of the key before clients use the target',
    );
  item.verify(path);
}
