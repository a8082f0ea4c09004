/** sys/storage/raft: lists, promotes, demotes and removes the nodes of a Raft cluster. */

import {
  sysStorageRaftConfiguration,
  sysStorageRaftDemote,
  sysStorageRaftPromote,
  sysStorageRaftRemovePeer,
} from '@holdfast/api/endpoints/sys-storage-raft';
import { badRequest } from '../../../base/refusal.ts';
import type { RaftServer } from '../../../model/ha/raft.ts';
import { NO_CONTENT } from '../../../model/logical/request.ts';
import { type Core, type SystemHandler, systemRoute } from '../../kernel/core.ts';
import { thisNode } from './raft/this-node.ts';

type NamedServer = Pick<RaftServer, 'id' | 'nonVoter'> & {
  /** Whether it is the active node, which serves the request. */
  readonly isSelf: boolean;
  readonly isOnlyNode: boolean;
};

/** Undefined when the cluster has no such server. Refusal 400 without an ID. */
async function findServer(core: Core, id: string): Promise<NamedServer | undefined> {
  if (id === '') throw badRequest('no server id provided');
  const self = thisNode(core);
  const servers = (await core.raft?.servers()) ?? [{ id: self.id, nonVoter: false }];
  const found = servers.find((server) => server.id === id);
  return found && { id, nonVoter: found.nonVoter, isSelf: id === self.id, isOnlyNode: servers.length === 1 };
}

async function requireServer(core: Core, id: string): Promise<NamedServer> {
  const server = await findServer(core, id);
  if (server === undefined) throw badRequest(`server ${id} not found in raft configuration`);
  return server;
}

const show: SystemHandler<typeof sysStorageRaftConfiguration> = async ({ core }) => {
  const self = thisNode(core);
  const peers = (await core.raft?.servers()) ?? [{ ...self, voter: true }];
  const servers = peers.map(({ id, address, voter }) => ({
    node_id: id,
    address,
    leader: id === self.id,
    voter,
    protocol_version: '3',
  }));
  return { data: { config: { servers, index: 0 } } };
};

export const storageRaftConfigurationRoute = systemRoute(sysStorageRaftConfiguration, {
  read: show,
  update: show,
});

/** Autopilot gives the server its vote once it is stable. */
const promote: SystemHandler<typeof sysStorageRaftPromote> = async ({ core, fields }) => {
  const { id, nonVoter } = await requireServer(core, fields.server_id);
  if (!nonVoter) throw badRequest(`server ${id} is not a permanent non-voter`);
  await core.raft?.setNonVoter(id, false);
  return NO_CONTENT;
};

export const storageRaftPromoteRoute = systemRoute(sysStorageRaftPromote, { update: promote });

const demote: SystemHandler<typeof sysStorageRaftDemote> = async ({ core, fields }) => {
  const { id, nonVoter, isSelf } = await requireServer(core, fields.server_id);
  if (isSelf) throw badRequest('refusing to demote current leader: run "operator step-down" first');
  if (nonVoter) throw badRequest(`server ${id} is already a non-voter`);
  // Remove the vote first: if that is refused to protect the quorum, nothing has changed.
  await core.raft?.setVoter(id, false);
  await core.raft?.setNonVoter(id, true);
  return NO_CONTENT;
};

export const storageRaftDemoteRoute = systemRoute(sysStorageRaftDemote, { update: demote });

const removePeer: SystemHandler<typeof sysStorageRaftRemovePeer> = async ({ core, fields }) => {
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

export const storageRaftRemovePeerRoute = systemRoute(sysStorageRaftRemovePeer, { update: removePeer });
