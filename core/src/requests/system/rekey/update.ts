/**
 * The endpoints that submit one key share to a running rekey. `atRekey` adapts a handler to Vault's paths, and `atRotate` to
 * OpenBao's.
 */
import {
  sysRekeyRecoveryKeyUpdate,
  sysRekeyUpdate,
  sysRotateRecoveryUpdate,
  sysRotateRootUpdate,
} from '@holdfast/api/endpoints/sys-rekey';
import { toBase64, toHex, wipe } from '../../../base/bytes.ts';
import type { Response } from '../../../model/logical/request.ts';
import type { RekeyResult, RekeyStatus } from '../../../storage/seal/ceremonies.ts';
import { shareText, withShare } from '../../../storage/seal/share-text.ts';
import { systemRoute } from '../../kernel/core.ts';
import { atRekey, atRotate, type RekeyHandler } from './path-styles.ts';

const update: RekeyHandler<typeof sysRekeyUpdate> = async ({ fields, request }, rekey) => {
  return withShare(shareText(fields.key), async (share) =>
    rekeyResponse(await rekey.update(share, fields.nonce, request.remoteAddress)),
  );
};

/** Formats the progress of a rekey, or its result with the new key shares, which are then wiped. */
export function rekeyResponse(result: RekeyStatus | RekeyResult): Response {
  if (!('shares' in result)) return { bare: result };
  const answer = {
    nonce: result.nonce,
    complete: true,
    keys: result.shares.map(toHex),
    keys_base64: result.shares.map(toBase64),
    pgp_fingerprints: result.pgpFingerprints,
    backup: result.backup,
    verification_required: result.verificationRequired,
    ...(result.verificationRequired && { verification_nonce: result.verificationNonce }),
    ...(result.warnings.length > 0 && { warnings: result.warnings }),
  };
  result.shares.forEach(wipe);
  return { bare: answer };
}

export const rekeyUpdateRoutes = [
  systemRoute(sysRekeyUpdate, { update: atRekey('rekey', update) }),
  systemRoute(sysRotateRootUpdate, { update: atRotate('rekey', update) }),
  systemRoute(sysRekeyRecoveryKeyUpdate, { update: atRekey('recoveryRekey', update) }),
  systemRoute(sysRotateRecoveryUpdate, { update: atRotate('recoveryRekey', update) }),
];
