/** What remove-peer, promote and demote share: each sends the ID of one node. */

import { Failure, orFail } from '../../../failure.ts';
import type { DrTokenCall } from '../dr/secret-flag.ts';
import { connectWithDrToken } from './dr-token.ts';

export type PeerChange = {
  /** The endpoint below sys/storage/raft/. */
  readonly path: string;
  readonly id: string;
  /** Begins the error message. */
  readonly failed: string;
};

export async function changePeer(call: DrTokenCall, { path, id, failed }: PeerChange): Promise<void> {
  if (id === '') throw new Failure(1, 'Server id is required');
  const { client, token } = await connectWithDrToken(call);
  const body = { server_id: id, dr_operation_token: token || undefined };
  await orFail(failed, client.write(`sys/storage/raft/${path}`, body));
}
