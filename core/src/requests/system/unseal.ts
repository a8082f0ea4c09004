import { sysUnseal } from '@holdfast/api/endpoints/sys-seal';
import { wipe } from '../../base/bytes.ts';
import { badRequest } from '../../base/refusal.ts';
import { decodeShare } from '../../storage/seal/share-text.ts';
import { type SystemHandler, systemRoute } from '../kernel/core.ts';
import { sealStatusJson } from './seal-status.ts';

const update: SystemHandler<typeof sysUnseal> = async ({ core, fields }) => {
  if (fields.reset) return { bare: sealStatusJson(core, await core.seal.resetUnseal()) };
  if (fields.key === '') {
    throw badRequest("'key' must be specified in request body as JSON, or 'reset' set to true");
  }
  const share = decodeShare(fields.key);
  try {
    const { reject_wrong_key: rejectsWrong, migrate, recover } = fields;
    return { bare: sealStatusJson(core, await core.seal.unseal(share, { rejectsWrong, migrate, recover })) };
  } finally {
    wipe(share);
  }
};

export const unsealRoute = systemRoute(sysUnseal, { update });
