import { sysStorageRaftDemote } from '@holdfast/api/endpoints/sys-storage-raft';
import { badRequest } from '../../../../base/refusal.ts';
import { NO_CONTENT } from '../../../../model/logical/request.ts';
import { type SystemHandler, systemRoute } from '../../../kernel/core.ts';
import { requireServer } from './named-server.ts';

const update: SystemHandler<typeof sysStorageRaftDemote> = async ({ core, fields }) => {
  const { id, nonVoter, isSelf } = await requireServer(core, fields.server_id);
  if (isSelf) throw badRequest('refusing to demote current leader: run "operator step-down" first');
  if (nonVoter) throw badRequest(`server ${id} is already a non-voter`);
  // Remove the vote first: if that is refused to protect the quorum, nothing has changed.
  await core.raft?.setVoter(id, false);
  await core.raft?.setNonVoter(id, true);
  return NO_CONTENT;
};

export const storageRaftDemoteRoute = systemRoute(sysStorageRaftDemote, { update });
