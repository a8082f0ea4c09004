/** <mount>/keys/{name}/trim. */
import { transitKeyTrim } from '@holdfast/api/endpoints/transit-keys';
import { route } from '../../../model/logical/context.ts';
import { userError } from './failure.ts';
import { deleteVersions, type Key, putKey, requireStoredKey } from './key.ts';
import { shownKey } from './shown.ts';

export const keyTrimRoute = route(transitKeyTrim, {
  update: async (call) => {
    const { view, fields } = call;
    const key = await requireStoredKey(view, fields.name, 'invalid key name');
    const first = fields.min_available_version;
    if (first === undefined) throw userError('missing min_available_version');
    checkTrim(key, first);
    deleteVersions(view, key.name, Math.max(1, key.minAvailableVersion), first - 1);
    const next = { ...key, minAvailableVersion: first };
    putKey(view, next);
    return shownKey(call, next);
  },
});

function checkTrim(key: Key, first: number): void {
  if (first < key.minAvailableVersion) throw userError('minimum available version cannot be decremented');
  if (key.minEncryptionVersion === 0) {
    throw userError('minimum available version cannot be set when minimum encryption version is not set');
  }
  if (first > key.minEncryptionVersion) {
    throw userError('minimum available version cannot be greater than minmum encryption version');
  }
  if (first > key.minDecryptionVersion) {
    throw userError('minimum available version cannot be greater than minimum decryption version');
  }
  if (first === 0) throw userError('minimum available version should be positive');
}
