import { sysRotate, sysRotateKeyring } from '@holdfast/api/endpoints/sys-seal';
import { NO_CONTENT } from '../../model/logical/request.ts';
import { type SystemHandler, systemRoute } from '../kernel/core.ts';

const update: SystemHandler<typeof sysRotate> = async ({ core, tx }) => {
  await core.barrier.rotate(tx);
  return NO_CONTENT;
};

export const rotateRoute = systemRoute(sysRotate, { update });
export const rotateKeyringRoute = systemRoute(sysRotateKeyring, { update });
