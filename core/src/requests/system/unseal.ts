import { sysUnseal } from '@holdfast/api/endpoints/sys-seal';
import type { Bytes } from '../../base/bytes.ts';
import { badRequest, Refusal } from '../../base/refusal.ts';
import type { Response } from '../../model/logical/request.ts';
import type { SealStatus } from '../../storage/seal/control.ts';
import { withShare } from '../../storage/seal/share-text.ts';
import { type Core, type SystemHandler, systemRoute } from '../kernel/core.ts';
import { sealStatusJson } from './seal-status.ts';

const BEING_SEALED = 'this node is being sealed, and waits for calls to external systems; try again';

const update: SystemHandler<typeof sysUnseal> = async ({ core, fields }) => {
  // The keys are still loaded, so the share would be ignored.
  if (core.stoppingAs?.() === 'sealed') throw new Refusal(503, BEING_SEALED);
  if (fields.reset) return submit(core, 'reset', () => core.seal.resetUnseal());
  if (fields.key === '') {
    throw badRequest("'key' must be specified in request body as JSON, or 'reset' set to true");
  }
  const { reject_wrong_key: rejectsWrong, migrate, recover } = fields;
  return withShare(fields.key, (share) =>
    submit(core, share, () => core.seal.unseal(share, { rejectsWrong, migrate, recover })),
  );
};

export const unsealRoute = systemRoute(sysUnseal, { update });

/**
 * Submits a key share. If a restore is waiting for shares, it gets the share; otherwise `toSeal`
 * runs.
 */
async function submit(
  core: Core,
  share: Bytes | 'reset',
  toSeal: () => Promise<SealStatus>,
): Promise<Response> {
  const warnings = core.conversions && (await core.conversions.unseal(share));
  const status = await (warnings === undefined ? toSeal() : core.seal.status());
  return { bare: { ...sealStatusJson(core, status), ...(warnings?.length && { warnings }) } };
}
