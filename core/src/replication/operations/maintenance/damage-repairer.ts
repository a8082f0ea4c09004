/** Repairs known damaged entries from intact copies, trying the sources from cheapest to most expensive. */
import { messageOf } from '@holdfast/api/values';
import { paceOf } from '../../../base/pace.ts';
import type { Entry } from '../../../storage/engine/engine.ts';
import { entriesOf } from '../../../storage/ledger/wal/record.ts';
import type { Dr } from '../../dr/dr.ts';
import { keyringOf } from '../../dr/stranded/own-writes.ts';
import type { Performance } from '../../performance/performance.ts';
import { saveReplaced, setOfEntries } from '../../skeleton/stranded/save.ts';
import { putStrandedSet, type StrandedSet } from '../../skeleton/stranded/set.ts';
import { repairFromPeer, reportRepaired } from '../../sync/intact-copies.ts';
import { walBetween } from '../../sync/wal-range.ts';
import type { OperationsDeps } from '../deps.ts';

/** A named source of intact copies. Its function returns how many entries it has repaired. */
type RepairSource = readonly [name: string, heal: () => Promise<number> | undefined];

export class DamageRepairer {
  readonly #dr: Dr;
  readonly #performance: Performance;
  readonly #fromBackups: OperationsDeps['repairFromBackups'];

  constructor(dr: Dr, performance: Performance, { repairFromBackups: healFromBackups }: OperationsDeps) {
    this.#dr = dr;
    this.#performance = performance;
    this.#fromBackups = healFromBackups;
  }

  /** Whether this cluster is a DR or performance secondary, and so has a primary to repair from. */
  get hasPrimary(): boolean {
    return this.#dr.state.role() === 'secondary' || this.#performance.roles.running()?.kind === 'secondary';
  }

  /** Repairs from the connected clusters, which costs one round trip each. */
  fromPeers(): Promise<number> {
    return this.#repairFrom(this.#peers());
  }

  /** Repairs from every source, after a comparison of all data. It may read all data, the WAL and the backups. */
  fromAnywhere(): Promise<number> {
    return this.#repairFrom([
      ['the storage', () => this.#fromStorage()],
      ...this.#peers(),
      ['the WAL', () => this.#fromWal()],
      ['a backup', () => this.#fromBackups?.(this.#dr.state.signal())],
    ]);
  }

  async #repairFrom(sources: readonly RepairSource[]): Promise<number> {
    const { deps, log, state, observer } = this.#dr;
    const { integrity } = deps.barrier.ledger;
    const signal = state.signal();
    let total = 0;
    for (const [source, repair] of sources) {
      if (integrity.count === 0 || integrity.isIndexLost || signal.aborted) break;
      try {
        const repaired = (await repair()) ?? 0;
        reportRepaired(deps.env, repaired, source);
        total += repaired;
      } catch (error) {
        log.write('warn', 'could not fetch intact copies of damaged entries', {
          source,
          error: messageOf(error),
        });
      }
    }
    if (total > 0) observer.event('damage-repaired', 'warn', `Damaged entries were repaired: ${total}.`);
    return total;
  }

  #peers(): readonly RepairSource[] {
    const { deps, roles, state } = this.#dr;
    const { ledger } = deps.barrier;
    const performance = this.#performance.roles.running();
    const shared = performance?.kind === 'secondary' ? performance.follower?.session?.entries : undefined;
    const primary = roles.secondary()?.entries();
    return [
      ...state
        .sessions()
        .map(({ id }): RepairSource => [`the DR secondary ${id}`, () => roles.primary()?.repairFrom(id)]),
      ['the DR primary', () => primary && repairFromPeer(ledger, primary)],
      ['the performance primary', () => shared && repairFromPeer(ledger, shared, ['shared'])],
    ];
  }

  #fromStorage(): Promise<number> {
    let set: StrandedSet | undefined;
    return this.#dr.deps.barrier.ledger.salvage(async (unindexed) => {
      set = await this.#saveUnindexed(unindexed, set);
    });
  }

  /**
   * Saves entries that the Merkle index lacks in a stranded set: each may be a deleted entry that came back, or the only copy.
   * Entries that do not decrypt are not saved.
   */
  async #saveUnindexed(
    unindexed: readonly Entry[],
    known: StrandedSet | undefined,
  ): Promise<StrandedSet | undefined> {
    const { deps, log, state, stranded } = this.#dr;
    const { env, barrier } = deps;
    const keyring = await barrier.transact((tx) => keyringOf(barrier, tx));
    const open = keyring && barrier.openerOf(keyring);
    const readable = unindexed.filter(
      ({ key, value }) => open === undefined || open(key, value) !== undefined,
    );
    if (readable.length === 0) return known;
    const row = state.row();
    const set =
      known ?? setOfEntries({ env, barrier, setId: 'setId' in row ? row.setId : '', cause: 'damage' }, '');
    if (known === undefined) {
      await barrier.transact(async (tx) => putStrandedSet(tx, set, keyring));
      await stranded.recount();
      log.write('warn', 'entries that the Merkle tree lacks were moved to a stranded set', { set: set.id });
    }
    await saveReplaced(barrier, set.id, readable);
    return set;
  }

  async #fromWal(): Promise<number> {
    const { env, barrier } = this.#dr.deps;
    const { ledger } = barrier;
    let repaired = 0;
    for await (const entry of walBetween(ledger, ledger.oldest(), ledger.head().index, paceOf(env))) {
      if (ledger.integrity.count === 0) break;
      repaired += await ledger.repairEntries(entriesOf(entry));
    }
    return repaired;
  }
}
