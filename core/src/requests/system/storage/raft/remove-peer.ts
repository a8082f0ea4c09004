import { sysStorageRaftRemovePeer } from '@holdfast/api/endpoints/sys-storage-raft';
import { badRequest } from '../../../../base/refusal.ts';
import { NO_CONTENT } from '../../../../model/logical/request.ts';
import { type SystemHandler, systemRoute } from '../../../kernel/core.ts';
import { findServer } from './named-server.ts';

const update: SystemHandler<typeof sysStorageRaftRemovePeer> = async ({ core, fields }) => {
  const server = await findServer(core, fields.server_id);
  if (server === undefined) return NO_CONTENT;
  if (server.isOnlyNode) {
    throw badRequest(
      `node ${JSON.stringify(server.id)} is the only one of this cluster and cannot be removed`,
    );
  }
  await core.raft?.remove(server.id);
  return NO_CONTENT;
};

export const storageRaftRemovePeerRoute = systemRoute(sysStorageRaftRemovePeer, { update });
