/**
 * The endpoints that verify a rekey: key holders submit their new shares before those take effect. `atRekey` adapts a handler to
 * Vault's paths, and `atRotate` to OpenBao's.
 */
import {
  sysRekeyRecoveryKeyVerify,
  sysRekeyVerify,
  sysRotateRecoveryVerify,
  sysRotateRootVerify,
} from '@holdfast/api/endpoints/sys-rekey';
import { shareText, withShare } from '../../../storage/seal/share-text.ts';
import { systemRoute } from '../../kernel/core.ts';
import { atRekey, atRotate, type RekeyHandler } from './path-styles.ts';

const read: RekeyHandler<typeof sysRekeyVerify> = async (_context, rekey) => ({
  bare: await rekey.verification(),
});

const update: RekeyHandler<typeof sysRekeyVerify> = async ({ fields, request }, rekey) => {
  return withShare(shareText(fields.key), async (share) => ({
    bare: await rekey.verify(share, fields.nonce, request.remoteAddress),
  }));
};

const restart: RekeyHandler<typeof sysRekeyVerify> = async (_context, rekey) => ({
  bare: await rekey.restartVerification(),
});

export const rekeyVerifyRoutes = [
  systemRoute(sysRekeyVerify, {
    read: atRekey('rekey', read),
    update: atRekey('rekey', update),
    delete: atRekey('rekey', restart),
  }),
  systemRoute(sysRotateRootVerify, {
    read: atRotate('rekey', read),
    update: atRotate('rekey', update),
    delete: atRotate('rekey', restart),
  }),
  systemRoute(sysRekeyRecoveryKeyVerify, {
    read: atRekey('recoveryRekey', read),
    update: atRekey('recoveryRekey', update),
    delete: atRekey('recoveryRekey', restart),
  }),
  systemRoute(sysRotateRecoveryVerify, {
    read: atRotate('recoveryRekey', read),
    update: atRotate('recoveryRekey', update),
    delete: atRotate('recoveryRekey', restart),
  }),
];
