import { sysStorageRaftPromote } from '@holdfast/api/endpoints/sys-storage-raft';
import { badRequest } from '../../../../base/refusal.ts';
import { NO_CONTENT } from '../../../../model/logical/request.ts';
import { type SystemHandler, systemRoute } from '../../../kernel/core.ts';
import { requireServer } from './named-server.ts';

/** Autopilot gives the server its vote once it is stable. */
const update: SystemHandler<typeof sysStorageRaftPromote> = async ({ core, fields }) => {
  const { id, nonVoter } = await requireServer(core, fields.server_id);
  if (!nonVoter) throw badRequest(`server ${id} is not a permanent non-voter`);
  await core.raft?.setNonVoter(id, false);
  return NO_CONTENT;
};

export const storageRaftPromoteRoute = systemRoute(sysStorageRaftPromote, { update });
