/**
 * The endpoints that show, start and cancel a rekey of the unseal keys or the recovery keys. `atRekey` adapts a handler to
 * Vault's paths, and `atRotate` to OpenBao's.
 */
import {
  sysRekeyInit,
  sysRekeyRecoveryKeyInit,
  sysRotateRecoveryInit,
  sysRotateRootInit,
} from '@holdfast/api/endpoints/sys-rekey';
import { permissionDenied } from '../../../base/refusal.ts';
import { NO_CONTENT } from '../../../model/logical/request.ts';
import { hasSudo } from '../../../model/logical/sudo.ts';
import { systemRoute } from '../../kernel/core.ts';
import { atRekey, atRotate, type RekeyHandler } from './path-styles.ts';
import { rekeyResponse } from './update.ts';

const read: RekeyHandler<typeof sysRekeyInit> = async (_context, rekey) => ({ bare: await rekey.status() });

const startWith =
  (start: 'start' | 'startAuthorized'): RekeyHandler<typeof sysRekeyInit> =>
  async (context, rekey) => {
    const { fields, request } = context;
    const options = {
      shares: fields.secret_shares,
      threshold: fields.secret_threshold,
      pgpKeys: fields.pgp_keys ?? [],
      backup: fields.backup,
      verification: fields.require_verification,
    };
    return rekeyResponse(await rekey[start](options, request.remoteAddress));
  };

const update = startWith('start');

/** Issuing the first recovery keys needs sudo: whoever gets them can generate a root token, and no key holder has to consent. */
const updateOrIssueFirst: RekeyHandler<typeof sysRekeyInit> = async (context, rekey) => {
  if (!(await rekey.isFirst())) return update(context, rekey);
  if (!hasSudo(context)) throw permissionDenied();
  return startWith('startAuthorized')(context, rekey);
};

const cancel: RekeyHandler<typeof sysRekeyInit> = async (context, rekey) => {
  const { fields, request } = context;
  // Throws on a node that is not unsealed.
  await rekey.status();
  rekey.cancel({ nonce: fields.nonce, remoteAddress: request.remoteAddress });
  return NO_CONTENT;
};

export const rekeyInitRoutes = [
  systemRoute(sysRekeyInit, {
    read: atRekey('rekey', read),
    update: atRekey('rekey', update),
    delete: atRekey('rekey', cancel),
  }),
  systemRoute(sysRotateRootInit, {
    read: atRotate('rekey', read),
    update: atRotate('rekey', update),
    delete: atRotate('rekey', cancel),
  }),
  systemRoute(sysRekeyRecoveryKeyInit, {
    read: atRekey('recoveryRekey', read),
    update: atRekey('recoveryRekey', update),
    delete: atRekey('recoveryRekey', cancel),
  }),
  systemRoute(sysRotateRecoveryInit, {
    read: atRotate('recoveryRekey', read),
    update: atRotate('recoveryRekey', updateOrIssueFirst),
    delete: atRotate('recoveryRekey', cancel),
  }),
];
