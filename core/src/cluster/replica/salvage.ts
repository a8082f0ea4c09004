/**
 * Repairs a Raft member's store when no member is intact. Each member copies good values from the files of the others, which
 * rarely have the same damage. Every value is verified by the Merkle index, or, for cluster-local entries (below `own/`), by
 * their checksum. The first member that is intact again gives the others a full copy.
 */
import type { Env, Signal } from '../../base/env.ts';
import { orAborted } from '../../base/scope.ts';
import type { Content } from '../../storage/ledger/content.ts';
import { readableValue } from '../../storage/ledger/copy/fetch.ts';
import { repairEntries } from '../../storage/ledger/integrity/repair-entries.ts';
import { verify } from '../../storage/ledger/integrity/verify.ts';
import type { StateMachine } from '../../storage/ledger/state-machine.ts';
import type { Copier } from './copier.ts';
import type { LocalStore } from './local-store.ts';
import { repairOwn } from './own-repair.ts';
import type { Peers } from './peers.ts';
import { isIntactSource } from './retention.ts';
import type { Scrub } from './scrub.ts';

export type SalvageDeps = {
  readonly env: Env;
  readonly local: LocalStore;
  readonly peers: Peers;
  readonly copier: Copier;
  readonly scrub: Scrub;
};

/** Pause before the same node is tried again, ms. Each attempt copies all of its files. */
const RETRY_MS: number = 60 * 60 * 1000;

export class Salvage {
  readonly #deps: SalvageDeps;
  #damaged = { entries: false, own: false };
  /** When each node was last tried since `#damaged` changed, on the monotonic clock. */
  #triedAt = new Map<string, number>();
  /** Rotates the source, so that a node whose copy fails does not keep the others from being tried. */
  #attempts = 0;

  constructor(deps: SalvageDeps) {
    this.#deps = deps;
  }

  /**
   * Whether node `id` has been tried since the kind of damage last changed. It stays true although `source` retries the node
   * after `RETRY_MS`. It is true for every node if this store has lost the Merkle index that would verify the copied entries.
   */
  hasTried(id: string): boolean {
    return this.#triedAt.has(id) || this.#deps.local.machine.integrity.isIndexLost;
  }

  /**
   * Returns the node whose files to fetch next: a live one with a finished copy of the data that was not tried in the last
   * `RETRY_MS`. Returns undefined if there is none, if nothing here can be repaired this way, or if some peer is intact and can
   * give a full copy instead. Called at each tick.
   */
  source(): string | undefined {
    const { env, local, peers, scrub } = this.#deps;
    const { isDamaged, isIndexLost } = local.machine.integrity;
    const [entries, own] = [isDamaged && !isIndexLost, scrub.isOwnDamaged];
    if (entries !== this.#damaged.entries || own !== this.#damaged.own)
      [this.#damaged, this.#triedAt] = [{ entries, own }, new Map()];
    if (!(entries || own) || peers.list().some(isIntactSource)) return undefined;
    const since = env.clock.monotonic() - RETRY_MS;
    const due = peers
      .list()
      .filter(
        ({ id, isLive, status }) =>
          isLive &&
          status !== undefined &&
          status.state !== 'incomplete' &&
          (this.#triedAt.get(id) ?? since) <= since,
      );
    return due[this.#attempts % due.length]?.id;
  }

  /** Fetches the files of the node `source`, and repairs what it can from them. */
  async run(source: string, signal: Signal): Promise<void> {
    const { env, local, copier, scrub } = this.#deps;
    const { machine } = local;
    this.#attempts += 1;
    const [damaged, triedAt] = [this.#damaged, this.#triedAt];
    if (damaged.entries) await orAborted(verify(machine), signal);
    let entries = 0;
    if (machine.integrity.count > 0 || damaged.own) {
      await copier.borrow(source, signal, async ({ content }) => {
        entries = await repairFromFiles(machine, content, signal);
        if (damaged.own) entries += await orAborted(repairOwn(local, content), signal);
      });
    }
    triedAt.set(source, env.clock.monotonic());
    if (entries === 0) return;
    scrub.checkOwnSoon();
    env.metrics.increment('vault.storage.repaired_entries', entries);
    env.log.write('warn', 'repaired damaged entries; check the disk', {
      entries,
      source: `the Raft node ${source}`,
    });
  }
}

async function repairFromFiles(machine: StateMachine, content: Content, signal: Signal): Promise<number> {
  let repaired = 0;
  for (const { key } of machine.integrity.findings()) {
    if (key === undefined) continue;
    const value = await readableValue({ engine: machine.engine, content }, key);
    if (value !== undefined) repaired += await orAborted(repairEntries(machine, [{ key, value }]), signal);
  }
  return repaired;
}
