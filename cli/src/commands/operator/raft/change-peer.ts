/** What remove-peer, promote and demote share: each sends the ID of one node. */
import type { Client } from '../../../client/client.ts';
import { Failure, orFail } from '../../../failure.ts';

export type PeerChange = {
  /** The endpoint below sys/storage/raft/. */
  readonly path: string;
  readonly id: string;
  readonly drToken: string;
  /** Begins the error message. */
  readonly failed: string;
};

export async function changePeer(client: Client, { path, id, drToken, failed }: PeerChange): Promise<void> {
  if (id === '') throw new Failure(1, 'Server id is required');
  const body = { server_id: id, dr_operation_token: drToken || undefined };
  await orFail(failed, client.write(`sys/storage/raft/${path}`, body));
}
