/** Lost writes to a transit mount that are no keys. */
import { type LostRule, settingRow, staysLost, unlessDeleted } from '../../../model/logical/lost-writes.ts';

export const transitSettings: readonly LostRule[] = [
  settingRow('config/keys', 'config/keys', unlessDeleted),
  settingRow('config/cache', 'cache-config'),
  staysLost(
    'wrapping-key',
    /^wrapping-key$/,
    'wrapping_key',
    'The wrapping key for imports is generated at its first read, and this cluster may have generated its own. Read it again before the next import.',
  ),
];
