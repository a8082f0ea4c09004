/** Encryption as a service: keys that never leave the server. */
import type { Backend } from '../../../model/logical/backend.ts';
import type { Route } from '../../../model/logical/context.ts';
import { type KeyTable, keyTable } from '../../../model/logical/key-table.ts';
import { type EventSource, eventFamily } from '../../../model/logical/mount-events.ts';
import { readByOthers } from '../../../model/logical/recovery.ts';
import { type Serving, served } from '../../../model/logical/serving.ts';
import { CORE_PLUGIN_VERSION } from '../../../model/mounts/catalog.ts';
import { autoRotation } from './auto-rotate.ts';
import { backupRoutes } from './backup.ts';
import { certificateRoutes } from './certificates.ts';
import { configRoutes } from './config.ts';
import { datakeyRoute } from './datakey.ts';
import { decryptRoute } from './decrypt.ts';
import { encryptRoute } from './encrypt.ts';
import { exportRoutes } from './export.ts';
import { hmacRoutes } from './hmac.ts';
import { keyImportRoute, keyImportVersionRoute } from './import.ts';
import { KEYS } from './key.ts';
import { keyRoutes } from './keys.ts';
import { transitPutBack } from './put-back.ts';
import { recoverKey, restoreKey, transitRecovery } from './recovery.ts';
import { rewrapRoute } from './rewrap.ts';
import { keyRotateRoute } from './rotate.ts';
import { signRoutes } from './sign.ts';
import { toolRoutes } from './tools.ts';
import { wrappingKeyRoute } from './wrapping-key.ts';

const SERVING: Serving = { inSnapshots: /^(?:keys|config\/keys$|cache-config$)/, readsOnWorkers: true };

const { types, event } = eventFamily('transit', {
  rotate: ['keys/*/rotate', 'keys/*'],
  'key-delete': ['keys/*', 'keys/*'],
});
const VERSION = /^version\/(.+)\/0*(\d+)$/s;

/** The events of keys. Every new version after the first counts as a rotation, also an imported or restored one. */
const transitEvents: EventSource = {
  types,
  eventsOf({ key, change }) {
    if (change === 'delete' && key.startsWith(KEYS)) return [event('key-delete', key.slice(KEYS.length))];
    const [, name = '', version = '1'] = VERSION.exec(key) ?? [];
    return change === 'create' && version !== '1' ? [event('rotate', name, { name, version })] : [];
  },
};

const transitRoutes: readonly Route[] = [
  ...keyRoutes,
  ...configRoutes,
  keyRotateRoute,
  keyImportRoute,
  keyImportVersionRoute,
  ...certificateRoutes,
  wrappingKeyRoute,
  encryptRoute,
  decryptRoute,
  rewrapRoute,
  datakeyRoute,
  ...hmacRoutes,
  ...signRoutes,
  ...exportRoutes,
  ...backupRoutes,
  ...toolRoutes,
];

const transitKeys: KeyTable = keyTable([
  // The settings of a key. They count as a credential, because their minimum versions revoke the older versions.
  {
    keys: KEYS,
    class: 'credential',
    putBack: [transitPutBack],
    recover: recoverKey,
    restore: restoreKey,
    holdsKeys: true,
  },
  {
    keys: 'version/',
    class: 'key-material',
    keyPath: (name) => `keys/${name.split('/')[0]}`,
    describedAt: ['keys/{name}'],
    putBack: [transitPutBack],
    recover: readByOthers,
    restore: 'omit',
  },
  {
    keys: 'wrapping-key',
    class: 'key-material',
    keyPath: 'wrapping_key',
    kind: 'wrapping-key',
    path: 'wrapping_key',
    staysLost:
      'The wrapping key for imports is generated at its first read, and this cluster may have generated its own. Read it again before the next import.',
  },
  { keys: 'config/keys', class: 'setting', path: 'config/keys' },
  { keys: 'config/cache', class: 'setting', path: 'cache-config', restrictions: 'none' },
]);

export const transitBackend: Backend = {
  name: 'transit',
  kind: 'secret',
  version: CORE_PLUGIN_VERSION,
  keys: transitKeys,
  events: transitEvents,
  routes: served(SERVING, transitRoutes),
  jobs: [autoRotation],
  recovery: transitRecovery,
};
