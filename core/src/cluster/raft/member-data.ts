/**
 * Opens and closes the data of a running Raft member. That is normally its replica, which outlives its `Vault` instances. A
 * cluster that version 0.2.0 created keeps its data as rows in etcd, until `Upgrade` has converted them. The replica is the
 * node's own copy of the data, to which it applies the Raft log. A store is `member-without-data` until it holds such a copy.
 */
import type { Env, Signal } from '../../base/env.ts';
import type { ClusterNode, ClusterNodeDeps } from '../election/cluster-node.ts';
import type { Replica } from '../replica/replica.ts';
import type { EmbeddedStore } from './embedded-store.ts';
import type { Member, RaftHost } from './host.ts';
import { NO_QUORUM_YET } from './member-tasks.ts';
import type { RequestPause } from './request-pause.ts';
import { retryUntilSuccess } from './retried.ts';
import type { Upgrade } from './upgrade/upgrade.ts';

export type MemberDataDeps = { readonly env: Env; readonly host: RaftHost; readonly store: EmbeddedStore };

export class MemberData {
  readonly #deps: MemberDataDeps & { readonly member: Member };
  #replica: Replica | undefined;
  #upgrade: Upgrade | undefined;

  constructor({ env, host, store }: MemberDataDeps, member: Member) {
    this.#deps = { env, host, store, member };
  }

  /** Opens the member's storage. It needs a quorum, unless the store has the data. */
  async open(pause: RequestPause, signal: Signal): Promise<Pick<ClusterNodeDeps, 'storage' | 'leaser'>> {
    const { env, host, store, member } = this.#deps;
    if ((await store.kind()) === 'member-without-data') {
      const rows = await retryUntilSuccess(env, 'read the Raft storage format', NO_QUORUM_YET, signal, () =>
        member.oldRows(),
      );
      if (rows !== undefined) {
        const { Upgrade } = await host.loadUpgrade();
        this.#upgrade = new Upgrade(
          { ...this.#deps, rows, pause, startReplica: () => this.#startReplica() },
          signal,
        );
        return { storage: this.#upgrade, leaser: this.#upgrade.leaser };
      }
      await store.keepData(undefined);
    }
    return { storage: await this.#startReplica(), leaser: member.leaser };
  }

  /** Resolves when nothing of the earlier format is left. */
  async finishUpgrade(node: ClusterNode, signal: Signal): Promise<void> {
    const { env, host, member } = this.#deps;
    await this.#upgrade?.run(node);
    const replica = this.#replica;
    if (
      replica === undefined ||
      !(await retryUntilSuccess(env, 'read the Raft storage format', NO_QUORUM_YET, signal, () =>
        member.oldRows(),
      ))
    )
      return;
    const { cleanUp } = await host.loadUpgrade();
    await retryUntilSuccess(
      env,
      'delete the old Raft data',
      'could not delete the data of the earlier format; retrying',
      signal,
      () => cleanUp({ env, member, replica, node }, signal),
    );
  }

  /** Whether the data is still rows in etcd, and why. */
  upgradeStatus(): string | undefined {
    return this.#upgrade?.status();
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
    await this.#upgrade?.close();
    await this.#replica?.close();
  }

  async #startReplica(): Promise<Replica> {
    const {
      env,
      host,
      store,
      member: { log, peers, multiplier },
    } = this.#deps;
    this.#replica = await host.startReplica({ env, store: await store.forReplica(), log, peers, multiplier });
    return this.#replica;
  }
}
