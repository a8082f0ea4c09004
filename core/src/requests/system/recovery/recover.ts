/** sys/recovery/recover: starts a job that recovers a path from a loaded snapshot, and responds with its status. */

import { sysRecoveryRecover } from '@holdfast/api/endpoints/sys-recovery';
import type { Route } from '../../../model/logical/context.ts';
import { withExternalCall } from '../../../model/logical/external-call.ts';
import type { Response } from '../../../model/logical/request.ts';
import { type SystemContext, systemRoute } from '../../kernel/core.ts';
import { recoverPath } from './by-path.ts';
import { jobOwnerOf, startJob } from './jobs.ts';
import { checkedPath } from './selection.ts';

type Call = SystemContext<typeof sysRecoveryRecover>;

/** How long the request waits for its job. Most recoveries end within this time, so their clients need not poll. */
const WAIT_MS = 5000;

async function prepare(call: Call) {
  const { snapshot_id, dry_run, missing_only, revive_credentials, plan_id } = call.fields;
  const path = checkedPath('path', call.fields.path);
  const to = checkedPath('to', call.fields.to || path);
  return {
    jobOwner: jobOwnerOf(call),
    order: { snapshot_id, path, to, dry_run, missing_only, revive_credentials },
    planId: plan_id,
    origin: { request: call.request, mount: call.mount },
  };
}

const update = withExternalCall({
  // The kernel passes a SystemContext to every sys route.
  prepare: (context) => prepare(context as Call),
  async call({ jobOwner, order, planId, origin }, { env, signal }) {
    const job = startJob(jobOwner, order, planId, origin);
    await Promise.race([job.ended, env.timers.sleep(WAIT_MS, signal)]);
    if (job.failure !== undefined) throw job.failure;
    return { data: job.status() };
  },
  handle: async (_context, response: Response) => response,
});

export const recoveryRecoverRoute: Route = { ...systemRoute(sysRecoveryRecover, { update }), recoverPath };
