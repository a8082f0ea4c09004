/** The membership of a Raft cluster in memory, with members that can be stopped or fall behind. */
import { utf8 } from '../../base/bytes.ts';
import { badRequest, Refusal } from '../../base/refusal.ts';
import type { RaftCandidate, RaftCluster, RaftServer } from '../../model/ha/raft.ts';
import type { StoreStatus } from '../../storage/ledger/member/store-status.ts';

export function candidate(id: string, more: Partial<RaftCandidate> = {}): RaftCandidate {
  return {
    id,
    address: `${id}.example:8201`,
    nonVoter: false,
    version: '0.2.0',
    upgradeVersion: '',
    zone: '',
    etcdVersion: '3.6.0',
    ...more,
  };
}

/** A complete store, unless `more` says otherwise. */
export function storeAt(applied: number, more: Partial<StoreStatus> = {}): StoreStatus {
  return {
    state: 'complete',
    applied,
    root: '',
    synced: { sequence: applied, bytes: 0 },
    compacted: 0,
    ...more,
  };
}

export class MemoryRaft {
  readonly #servers = new Map<string, RaftServer>();
  /** IDs of the nodes whose member does not answer. */
  readonly down: Set<string> = new Set<string>();

  constructor(...voters: readonly RaftCandidate[]) {
    for (const voter of voters) this.add(voter, true);
  }

  add(added: RaftCandidate, voter = false): void {
    const raft = { term: 2, appliedIndex: 5000 };
    this.#servers.set(added.id, { ...added, voter, wantsVote: voter, hasMember: true, raft });
  }

  update(id: string, change: Partial<RaftServer>): void {
    const server = this.#servers.get(id);
    if (server === undefined) throw badRequest(`node "${id}" is not in the cluster`);
    this.#servers.set(id, { ...server, ...change });
  }

  ids(): readonly string[] {
    return [...this.#servers.keys()];
  }

  voters(): readonly string[] {
    return this.ids().filter((id) => this.#servers.get(id)?.voter);
  }

  awaitsVote(id: string): boolean {
    const { voter, nonVoter } = this.#servers.get(id) ?? {};
    return !voter && !nonVoter;
  }

  /** Returns the cluster as seen from the node `nodeId`. */
  of(nodeId: string): RaftCluster {
    return {
      nodeId,
      lastForcedRecovery: () => 0,
      nodesLackingSpace: () => [],
      lastRecovery: () => 0,
      nodeIds: () => this.ids(),
      servers: async () =>
        [...this.#servers.values()].map((server) =>
          this.down.has(server.id) ? { ...server, raft: undefined } : server,
        ),
      admit: async (admitted) => {
        if (!this.#servers.has(admitted.id)) this.add(admitted);
        return utf8(`grant for ${admitted.id}`);
      },
      setVoter: async (id, voter) => {
        const others = this.voters().filter((other) => other !== id);
        this.#requireQuorum(voter ? [...others, id] : others);
        this.update(id, { voter, wantsVote: voter });
      },
      setNonVoter: async (id, nonVoter) => this.update(id, { nonVoter }),
      remove: async (id) => {
        this.#requireQuorum(this.voters().filter((other) => other !== id));
        this.#servers.delete(id);
      },
    };
  }

  #requireQuorum(next: readonly string[]): void {
    const holds = (voters: readonly string[]) =>
      voters.filter((id) => !this.down.has(id)).length > voters.length / 2;
    if (!holds(this.voters())) throw new Refusal(503, 'the cluster has no quorum');
    if (!holds(next)) throw badRequest('the cluster would lose its quorum');
  }
}
