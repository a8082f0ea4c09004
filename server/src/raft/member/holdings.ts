/**
 * For a recovery with `peers.json`: summarizes this node's holdings, which are the commits in its store and in its Raft log. It
 * also checks that the operator has accepted the loss of any commits that the surviving nodes lack.
 */
import { messageOf } from '@holdfast/api/values';
import { Fault } from '@holdfast/core/base/refusal';
import { rfc3339 } from '@holdfast/core/base/time';
import {
  type Holdings,
  planRecovery,
  type RecoveryPlan,
  type Survivor,
} from '@holdfast/core/cluster/membership/recovery-plan';
import { summarizeLog, summarizeStore } from '@holdfast/core/cluster/replica/stopped';
import { isMemberStore } from '@holdfast/core/storage/ledger/folder/member-store';
import { etcdCommitLog } from '../log/commit-log.ts';
import { formatOf } from '../log/format.ts';
import { dataFolder } from './directory.ts';
import { startOnCopy } from './offline.ts';
import type { MemberOptions } from './options.ts';
import type { PeerEntry } from './peers-file.ts';

/**
 * Returns what this node's store holds, without the log. Undefined unless this node knows that the members keep the data in their
 * stores.
 */
export async function storeHoldings({ env, embedded }: MemberOptions): Promise<Holdings | undefined> {
  if (embedded === undefined || !(await isMemberStore(embedded))) return undefined;
  return { store: await summarizeStore(embedded, env.crypto.sha256) };
}

/** Adds the log of the stopped member `memberId`, and changes none of its files. */
export async function withLog(
  holdings: Holdings | undefined,
  { env, folder, etcd }: MemberOptions,
  memberId: string | undefined,
): Promise<Holdings> {
  if (memberId === undefined) return { ...holdings };
  const { sha256 } = env.crypto;
  try {
    const { client, close } = await startOnCopy(folder, memberId, env, etcd);
    const log = await formatOf(client)
      .then((format) => (format === 'log' ? summarizeLog(etcdCommitLog(client), sha256) : undefined))
      .finally(close);
    return { ...holdings, log };
  } catch (error) {
    throw unreadableLog(folder, error);
  }
}

export function unreadableLog(folder: string, error: unknown): Fault {
  return new Fault(
    `${messageOf(error)}. To rebuild the quorum without this Raft log, and so without any writes that only it has, move ${dataFolder(folder)} away`,
  );
}

/** Plans the recovery. Throws a Fault that names the loss, unless `listed` accepts it. */
export function acceptedPlan(survivors: readonly Survivor[], listed: readonly PeerEntry[]): RecoveryPlan {
  const plan = planRecovery(survivors);
  if (plan === undefined) throw noCopy(listed);
  const { last, known, source, store } = plan;
  if (last >= known || listed.some(({ acceptLossAfter }) => acceptLossAfter === last)) return plan;
  throw new Fault(
    `the recovery would lose acknowledged writes: commits ${last + 1} to ${known} of the Raft log cannot be applied to the data of any listed node. The most recent data is that of "${source}", last written at ${rfc3339(store.time)}. List a node with a complete copy, fail over, or restore a backup. To accept the loss, add "accept_loss_after": ${last} to an entry of peers.json on each node`,
  );
}

export function noCopy(listed: readonly PeerEntry[]): Fault {
  return new Fault(
    listed.length === 1
      ? 'this node has no copy of the data'
      : 'none of the nodes in peers.json has a copy of the data',
  );
}
