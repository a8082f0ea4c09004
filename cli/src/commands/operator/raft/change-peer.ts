/** Shared code of remove-peer, promote and demote: each sends the ID of one node. */

import { Failure, orFail } from '../../../failure.ts';
import type { DrTokenCall } from '../dr/secret-flag.ts';
import { writeWithDrToken } from './dr-token.ts';

export type PeerChange = {
  /** The endpoint below sys/storage/raft/. */
  readonly path: string;
  readonly id: string;
  /** Begins the error message. */
  readonly failed: string;
};

export async function changePeer(call: DrTokenCall, { path, id, failed }: PeerChange): Promise<void> {
  if (id === '') throw new Failure(1, 'Server id is required');
  await orFail(failed, writeWithDrToken(call, `sys/storage/raft/${path}`, { server_id: id }));
}
