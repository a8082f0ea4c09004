/** sys/recovery/status/<id>: reads the status of a recovery job, or cancels it. */

import { sysRecoveryStatus } from '@holdfast/api/endpoints/sys-recovery';
import { Refusal } from '../../../base/refusal.ts';
import type { Route } from '../../../model/logical/context.ts';
import { NO_CONTENT } from '../../../model/logical/request.ts';
import { type SystemContext, systemRoute } from '../../kernel/core.ts';
import type { RecoveryJob } from './job.ts';
import { findJob, jobOwnerOf } from './jobs.ts';

function jobOf(call: SystemContext<typeof sysRecoveryStatus>): RecoveryJob {
  const job = findJob(jobOwnerOf(call), call.fields.id);
  if (job !== undefined) return job;
  throw new Refusal(
    404,
    'this token has no recovery with this ID. If the active node has changed, load the snapshot again and repeat the recovery',
  );
}

export const recoveryStatusRoute: Route = systemRoute(sysRecoveryStatus, {
  read: async (call) => ({ data: jobOf(call).status() }),
  async delete(call) {
    const job = jobOf(call);
    call.tx.afterCommit(() => job.cancel());
    return NO_CONTENT;
  },
});
