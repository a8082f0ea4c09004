/**
 * The last step of the conversion from the Raft storage format of 0.2.0: the active node deletes the old, frozen rows from etcd,
 * and reclaims their disk space.
 */
import type { Env, Signal } from '../../../base/env.ts';
import type { ClusterNode } from '../../election/cluster-node.ts';
import type { Replica } from '../../replica/replica.ts';
import type { Member } from '../host.ts';
import { deleteFrozenRows } from './frozen-rows.ts';
import { mayDeleteRows } from './gate.ts';

const POLL_MS = 1000;

/** Waits until this node is active (`forwardedBy` is set only then) and no node needs the rows any more, and deletes them. */
export async function cleanUp(
  {
    env,
    member,
    replica,
    node,
  }: { readonly env: Env; readonly member: Member; readonly replica: Replica; readonly node: ClusterNode },
  signal: Signal,
): Promise<void> {
  const log = env.log.named('raft');
  while (node.forwardedBy?.() === undefined || !mayDeleteRows(replica.status(), member.peers))
    await env.timers.sleep(POLL_MS, signal);
  const rows = await member.oldRows();
  if (rows === undefined) return;
  log.write('info', 'deleting the data of the earlier format from etcd');
  await deleteFrozenRows(env, rows, signal);
  await rows.compact();
  log.write('info', 'the data of the earlier format is deleted');
}
