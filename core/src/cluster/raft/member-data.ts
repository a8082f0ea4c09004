/**
 * Opens and closes the replica of a running Raft member: the node's own copy of the data, to which it applies the Raft log. It
 * outlives the node's `Vault` instances. A store is `member-without-data` until it holds such a copy: after a join, and in a
 * cluster that version 0.2.0 created, whose rows in etcd are converted first (`upgrade/`).
 */
import type { Env, Signal } from '../../base/env.ts';
import type { ClusterNode } from '../election/cluster-node.ts';
import type { Replica } from '../replica/replica.ts';
import type { EmbeddedStore } from './embedded-store.ts';
import type { Member, OldRows, RaftHost } from './host.ts';
import { NO_QUORUM_YET } from './member-tasks.ts';
import { retryUntilSuccess } from './retried.ts';

export type MemberDataDeps = { readonly env: Env; readonly host: RaftHost; readonly store: EmbeddedStore };

export class MemberData {
  readonly #deps: MemberDataDeps & { readonly member: Member };
  #replica: Replica | undefined;

  constructor({ env, host, store }: MemberDataDeps, member: Member) {
    this.#deps = { env, host, store, member };
  }

  /** Starts the replica. It needs a quorum, unless the store has the data. */
  async open(signal: Signal): Promise<Replica> {
    const { env, host, store, member } = this.#deps;
    if ((await store.kind()) === 'member-without-data') {
      const rows = await this.#oldRows(signal);
      if (rows === undefined) await store.keepData(undefined);
      else await (await host.loadUpgrade()).convertRows(this.#deps, rows, signal);
    }
    const { log, peers, multiplier } = member;
    this.#replica = await host.startReplica({ env, store: await store.forReplica(), log, peers, multiplier });
    return this.#replica;
  }

  /** Resolves when nothing of the earlier format is left. */
  async finishUpgrade(node: ClusterNode, signal: Signal): Promise<void> {
    const { env, host, member } = this.#deps;
    const replica = this.#replica;
    if (replica === undefined || (await this.#oldRows(signal)) === undefined) return;
    const { cleanUp } = await host.loadUpgrade();
    await retryUntilSuccess(
      env,
      'delete the old Raft data',
      'could not delete the data of the earlier format; retrying',
      signal,
      () => cleanUp({ env, member, replica, node }, signal),
    );
  }

  /** Describes why a node that has a quorum cannot read the data yet. */
  progress(): string {
    const { copy, problem } = this.#replica?.status() ?? {};
    if (copy !== undefined)
      return `this node is ${copy.phase} a copy of the data from node "${copy.source}" (${copy.percent}%)`;
    return `this node is loading the data of its Raft cluster${problem === undefined ? '' : `: ${problem}`}`;
  }

  /** Call it after the signal of `open` was aborted. */
  async close(): Promise<void> {
    await this.#replica?.close();
  }

  #oldRows(signal: Signal): Promise<OldRows | undefined> {
    const { env, member } = this.#deps;
    return retryUntilSuccess(env, 'read the Raft storage format', NO_QUORUM_YET, signal, () =>
      member.oldRows(),
    );
  }
}
