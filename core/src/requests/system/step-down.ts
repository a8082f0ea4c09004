import { sysStepDown } from '@holdfast/api/endpoints/sys-seal';
import { stopwatch } from '../../base/stopwatch.ts';
import { NO_CONTENT } from '../../model/logical/request.ts';
import { type SystemHandler, systemRoute } from '../kernel/core.ts';

/** Names the node that stepped down, for a client whose request was forwarded. */
const NODE_HEADER = 'x-holdfast-node';

const update: SystemHandler<typeof sysStepDown> = async ({ core }) => {
  const steppedDown = stopwatch(core.env, 'vault.core.step_down');
  await core.stepDown();
  steppedDown();
  const { apiAddress } = core.config;
  return apiAddress === '' ? NO_CONTENT : { ...NO_CONTENT, headers: { [NODE_HEADER]: apiAddress } };
};

export const stepDownRoute = systemRoute(sysStepDown, { update });
