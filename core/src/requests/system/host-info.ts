import { sysHostInfo } from '@holdfast/api/endpoints/sys-status';
import { laterFields } from '../../model/logical/later-fields.ts';
import { type SystemHandler, systemRoute } from '../kernel/core.ts';
import { jobStatuses } from './job-status.ts';

const read: SystemHandler<typeof sysHostInfo> = async ({ core }) => ({
  data: {
    ...(await core.hostInfo()),
    ...laterFields(core.config, { background_jobs: jobStatuses(core.env) }),
  },
});

export const hostInfoRoute = systemRoute(sysHostInfo, { read });
