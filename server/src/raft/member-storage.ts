/** The storage of a Raft member: the etcd engine, its maintenance and the leader lease, over the member's client. */

import type { Env } from '@holdfast/core/base/env';
import type { NodeInfo } from '@holdfast/core/ha/lease';
import type { Member } from '@holdfast/core/raft/host';
import { eraseDeleted } from '../storage/etcd/erase.ts';
import { OWN_QUOTA_BYTES } from '../storage/etcd/flags.ts';
import { etcdLeaser } from '../storage/etcd/leaser.ts';
import { startMaintenance } from '../storage/etcd/maintenance.ts';
import { openEtcdEngine } from '../storage/etcd/open.ts';
import type { RaftMember } from './member/options.ts';
import { memberReporter } from './member-metrics.ts';

/** An election takes a second. A read that waits much longer has no quorum behind it. */
const QUORUM_READ = { timeoutMs: 2500, repeatable: true, repeatAfterMs: 300 } as const;
const ANY_KEY = Buffer.from('quorum');

/** Owns `member` from then on. `lost` is told when the storage shows an older state than this node wrote. */
export function withStorage(
  env: Env,
  member: RaftMember,
  lost: (reason: string) => void,
  isIsolated: boolean,
): Member {
  const { client, cluster, removed } = member;
  const log = env.log.named('storage');
  const hasDiskRoom = (nodeId: string, bytes: number) => member.hasDiskRoom(nodeId, bytes);
  let isErasing = false;
  const erase = (): Promise<boolean> => {
    isErasing = true;
    return eraseDeleted(client, { log, hasDiskRoom, isWanted: () => engine.isWriter }).finally(() => {
      isErasing = false;
    });
  };
  const engine = openEtcdEngine(client, {
    type: 'raft',
    log,
    lost,
    erase,
    noRoom: (need) => member.noRoom(need),
  });
  const maintenance = startMaintenance(client, {
    engine,
    env,
    quotaBytes: OWN_QUOTA_BYTES,
    hasDiskRoom,
    isErasing: () => isErasing,
    onLocalStatus: memberReporter(env.metrics, cluster.nodeId),
  });
  // The lease in a copy's data names the original's active node, which would take the requests that it forwards.
  const isKnown = ({ id, clusterAddress }: NodeInfo) =>
    !isIsolated || member.hasNode(id, clusterAddress.replace(/^https:\/\//, ''));
  return {
    cluster,
    removed,
    engine,
    leaser: etcdLeaser(client, { clock: env.clock, isKnown }),
    isVoter: () => member.isVoter(),
    setActive: (active) => member.setActive(active),
    async confirmQuorum() {
      await client.range({ key: ANY_KEY }, QUORUM_READ);
    },
    async close() {
      try {
        maintenance.close();
        await engine.close();
      } finally {
        await member.close();
      }
    },
  };
}
