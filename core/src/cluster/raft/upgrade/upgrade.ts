/**
 * Converts a member whose cluster was founded by 0.2.0, and keeps its data as rows in etcd. The cluster serves nothing meanwhile,
 * and needs no keys for it:
 *
 *   1. the first node with a quorum and room for a copy freezes the rows with one commit: they are sequence 0 of the commit log
 *   2. each node copies them into its embedded store, and commits the copy with one write to its root
 *   3. the active node deletes the rows
 *
 * A node that stops before its own commit begins its copy again.
 */
import type { Env, Signal } from '../../../base/env.ts';
import { NoFreeSpace } from '../../../storage/engine/engine.ts';
import type { StoreStatus } from '../../../storage/ledger/member/store-status.ts';
import type { ClusterNode } from '../../election/cluster-node.ts';
import type { Peers } from '../../replica/peers.ts';
import type { Replica } from '../../replica/replica.ts';
import { isSource } from '../../replica/retention.ts';
import type { Member, OldRows } from '../host.ts';
import type { MemberDataDeps } from '../member-data.ts';
import { retryUntilSuccess } from '../retried.ts';
import { COPY_GENERATION, copyRows } from './copy-rows.ts';
import { deleteFrozenRows, freezeRows, sizeOfUnfrozenRows } from './frozen-rows.ts';

/**
 * The copy stops this many bytes before the disk is too full for the cluster's writes. The Merkle index, which is built
 * afterwards, takes INDEX_BYTES for each row.
 */
const RESERVE_BYTES = 32 * 1024 * 1024;
const INDEX_BYTES = 160;
/** The pause after a copy that did not fit on the disk, ms. Each attempt reads much data. */
const NO_SPACE_RETRY_MS = 5000;
const POLL_MS = 1000;

/**
 * Makes the store a member's. It stays empty if the rows are being deleted, or if they do not fit on the disk and another node
 * has the data. The replica then takes a copy from that node, as it does if the rows were damaged.
 */
export async function convertRows(
  { env, host, store, member }: MemberDataDeps & { readonly member: Member },
  rows: OldRows,
  signal: Signal,
): Promise<void> {
  const log = env.log.named('raft');
  const needSpace = async (count: number, bytes = 0) => {
    if (signal.aborted) throw signal.reason;
    if (!(await host.hasFreeSpace(RESERVE_BYTES + count * INDEX_BYTES + bytes)))
      throw new NoFreeSpace('no space left on device for a second copy of the data');
  };
  const attempt = async (): Promise<boolean> => {
    try {
      // Until the rows are frozen, 0.2.0 can still serve them.
      const { count, bytes } = await sizeOfUnfrozenRows(env, rows.engine);
      await needSpace(count, bytes);
      const keys = await freezeRows(env, rows.engine);
      await rows.raise();
      return await copyRows({ env, source: rows.engine, keys, store, afterPage: needSpace });
    } catch (error) {
      if (!(error instanceof NoFreeSpace)) throw error;
      await store.engine.folders?.drop(COPY_GENERATION);
      if (member.peers.list().some(isSource)) return false;
      await env.timers.sleep(NO_SPACE_RETRY_MS, signal);
      throw error;
    }
  };
  log.write('info', 'copying the data from etcd into the store of this node');
  const isCopied = await retryUntilSuccess(
    env,
    'convert the Raft storage',
    'could not convert the Raft storage; retrying',
    signal,
    attempt,
  );
  await store.keepData(isCopied ? COPY_GENERATION : undefined);
  log.write('info', 'the Raft storage is converted to format 4; earlier versions cannot open it', {
    needs_copy: !isCopied,
  });
}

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

/** Whether a majority of the voters has complete stores, and no node that responds is still reading the frozen rows. */
function mayDeleteRows(own: StoreStatus | undefined, peers: Pick<Peers, 'list' | 'isVoter'>): boolean {
  const nodes = [{ isVoter: peers.isVoter(), isLive: true, status: own }, ...peers.list()];
  const voters = nodes.filter(({ isVoter }) => isVoter);
  const complete = voters.filter(({ isLive, status }) => isLive && status?.state === 'complete');
  return (
    2 * complete.length > voters.length && !nodes.some(({ isLive, status }) => isLive && status === undefined)
  );
}
