/** The storage keys of a Kubernetes auth method. */

import { type KeyTable, keyTable } from '../../../model/logical/key-table.ts';
import { ifPresent } from '../../../model/logical/lost-writes.ts';
import { CONFIG } from './config.ts';
import { ROLES } from './role.ts';

export const kubernetesKeys: KeyTable = keyTable([
  { keys: CONFIG, class: 'setting', path: 'config', restrictions: ifPresent },
  { keys: ROLES, class: 'grant', path: 'role/' },
]);
