import type { Route } from '../../../model/logical/context.ts';
import { backupRoutes } from './backup.ts';
import { byokExportRoute, byokExportVersionRoute } from './byok-export.ts';
import { cacheConfigRoute } from './cache-config.ts';
import { keyCsrRoute, keySetCertificateRoute } from './certificates.ts';
import { keyConfigRoute } from './config.ts';
import { configKeysRoute } from './config-keys.ts';
import { datakeyRoute } from './datakey.ts';
import { decryptRoute } from './decrypt.ts';
import { encryptRoute } from './encrypt.ts';
import { exportRoute, exportVersionRoute } from './export.ts';
import { hmacAlgorithmRoute, hmacRoute } from './hmac.ts';
import { keyImportRoute, keyImportVersionRoute } from './import.ts';
import { keyRoute, keysRoute } from './keys.ts';
import { rewrapRoute } from './rewrap.ts';
import { keyRotateRoute } from './rotate.ts';
import { signAlgorithmRoute, signRoute } from './sign.ts';
import { keySoftDeleteRestoreRoute, keySoftDeleteRoute } from './soft-delete.ts';
import { toolRoutes } from './tools.ts';
import { keyTrimRoute } from './trim.ts';
import { verifyAlgorithmRoute, verifyRoute } from './verify.ts';
import { wrappingKeyRoute } from './wrapping-key.ts';

export const transitRoutes: readonly Route[] = [
  keysRoute,
  keyRoute,
  keyConfigRoute,
  keyRotateRoute,
  keyTrimRoute,
  keySoftDeleteRoute,
  keySoftDeleteRestoreRoute,
  keyImportRoute,
  keyImportVersionRoute,
  keyCsrRoute,
  keySetCertificateRoute,
  wrappingKeyRoute,
  encryptRoute,
  decryptRoute,
  rewrapRoute,
  datakeyRoute,
  hmacRoute,
  hmacAlgorithmRoute,
  signRoute,
  signAlgorithmRoute,
  verifyRoute,
  verifyAlgorithmRoute,
  exportRoute,
  exportVersionRoute,
  byokExportRoute,
  byokExportVersionRoute,
  ...backupRoutes,
  configKeysRoute,
  cacheConfigRoute,
  ...toolRoutes,
];
