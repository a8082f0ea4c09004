/**
 * Tracks which nodes have durably stored the current set of voters. After a crash, only those nodes can elect a leader without
 * the others.
 *
 * A node must store the set in two places. One is its saved registry (the list of nodes that it trusts), which it gets from the
 * status exchange and saves later. The other is etcd, which does not sync that an entry is committed until it syncs a later
 * entry. The registry's record of a promotion is such a later entry, so a member that has applied it has the promotion for good.
 */
import { type Registry, votersKey } from './registry.ts';
import type { Report } from './status.ts';

export class StoredVoters {
  #key: string;
  /** An index of etcd's log at or after the record of these voters. */
  #index: number | undefined;
  /** The pins (public key hashes) of the nodes that have stored the voters. A node stays here even if it misses an exchange. */
  readonly #holders = new Set<string>();

  constructor(registry: Registry) {
    this.#key = votersKey(registry);
  }

  get key(): string {
    return this.#key;
  }

  /** Starts over if the registry's voters have changed. */
  follow(registry: Registry): void {
    if (votersKey(registry) === this.#key) return;
    this.#key = votersKey(registry);
    this.#index = undefined;
    this.#holders.clear();
  }

  /**
   * Updates the set from the nodes' reports, by pin, which were requested while the voters were `key`. The highest applied index
   * among them covers the entry that recorded these voters.
   */
  observe(key: string, reports: ReadonlyMap<string, Pick<Report, 'raft' | 'savedVoters'>>): void {
    const applied = [...reports.values()].flatMap(({ raft }) => raft?.appliedIndex ?? []);
    if (key !== this.#key || applied.length === 0) return;
    this.#index ??= Math.max(...applied);
    for (const [pin, { raft, savedVoters }] of reports) {
      if (savedVoters === key && raft !== undefined && raft.appliedIndex >= this.#index)
        this.#holders.add(pin);
    }
  }

  /** Whether the node `pin` has stored the current voters. */
  areOn(pin: string): boolean {
    return this.#holders.has(pin);
  }
}
