/** The server that a request names by `server_id`. */
import { badRequest } from '../../../../base/refusal.ts';
import type { RaftServer } from '../../../../model/ha/raft.ts';
import type { Core } from '../../../kernel/core.ts';
import { thisNode } from './this-node.ts';

export type NamedServer = Pick<RaftServer, 'id' | 'nonVoter'> & {
  /** Whether it is the active node, which serves the request. */
  readonly isSelf: boolean;
  readonly isOnlyNode: boolean;
};

/** Undefined when the cluster has no such server. Refusal 400 without an ID. */
export async function findServer(core: Core, id: string): Promise<NamedServer | undefined> {
  if (id === '') throw badRequest('no server id provided');
  const self = thisNode(core);
  const servers = (await core.raft?.servers()) ?? [{ id: self.id, nonVoter: false }];
  const found = servers.find((server) => server.id === id);
  return found && { id, nonVoter: found.nonVoter, isSelf: id === self.id, isOnlyNode: servers.length === 1 };
}

export async function requireServer(core: Core, id: string): Promise<NamedServer> {
  const server = await findServer(core, id);
  if (server === undefined) throw badRequest(`server ${id} not found in raft configuration`);
  return server;
}
