/**
 * Finds a rekey that a former primary completed and the promoted cluster never received. Later releases stop the rejoin in that
 * case, but release 0.1.0 rejoins without comparing key shares. So the primary searches the stranded sets of such a secondary for
 * a rekey. The search runs in the background: a readiness check never waits for the network.
 */
import type { Check } from '@holdfast/api/failover';
import type { Jobs } from '../../../base/jobs.ts';
import { HEARTBEAT_MS } from '../../../base/limits.ts';
import { orAborted } from '../../../base/scope.ts';
import { SEAL_CONFIG_KEY } from '../../../storage/barrier/barrier.ts';
import { parseJsonEntry } from '../../../storage/barrier/json-entry.ts';
import { readSealConfig, type SealConfig } from '../../../storage/seal/seal-config.ts';
import type { DrContext } from '../../dr/context.ts';
import type { Dr } from '../../dr/dr.ts';
import { canCarryOver, haveSameShares } from '../../dr/keys/lost-rekey.ts';
import { KEY_TEXT } from '../../dr/keys/texts.ts';
import type { SessionView } from '../../dr/primary/session-view.ts';
import { type StrandedRows, setsIn, walEntriesIn } from '../../skeleton/stranded/rows.ts';
import { lastPromotion } from '../facts/former-primary.ts';
import { warn } from './check.ts';

type Rekey = { readonly config: SealConfig; readonly time: number };
/** `rekeys` is undefined while the sets are being read, and when they cannot be read. */
type Search = { readonly records: number; rekeys?: readonly Rekey[] };

/** The data format of the first release that stops its rejoin when the new primary lacks a rekey. */
const STOPS_FROM_FORMAT = 3;

export class StrandedRekeySearch {
  readonly #dr: Pick<Dr, 'deps' | 'state' | 'roles'>;
  readonly #jobs: Jobs;
  /** By secondary ID. A search is repeated when the size of the stranded sets changes. */
  readonly #searches = new Map<string, Search>();

  constructor(dr: Pick<Dr, 'deps' | 'state' | 'roles'>, jobs: Jobs) {
    this.#dr = dr;
    this.#jobs = jobs;
  }

  start(): void {
    this.#jobs.every(HEARTBEAT_MS, {
      name: 'schedule the search for a stranded rekey',
      failure: ['debug', 'could not search for a stranded rekey'],
      run: async () => {
        for (const session of this.#candidates()) this.#search(session);
      },
    });
  }

  /** Discards the results. After a reconnection a secondary may have different stranded sets, and a failed search may succeed. */
  reset(): void {
    this.#searches.clear();
  }

  async checks(): Promise<readonly Check[]> {
    const candidates = this.#candidates();
    const theirs = candidates.length === 0 ? undefined : await readSealConfig(this.#dr.deps.barrier.ledger);
    if (theirs === undefined) return [];
    return candidates.flatMap(({ id, strandedRecords }) => {
      const search = this.#searches.get(id);
      if (search?.records !== strandedRecords || search.rekeys === undefined)
        return [warn('keys', 'sys/rekey', KEY_TEXT.perhapsStrandedRekey(id), KEY_TEXT.tryShares)];
      return search.rekeys
        .filter(({ config: mine }) => !haveSameShares(mine, theirs) && canCarryOver({ mine, theirs }))
        .map(({ time }) =>
          warn('keys', 'sys/rekey', KEY_TEXT.strandedRekey(id, time), KEY_TEXT.putRekeyBack),
        );
    });
  }

  #candidates(): readonly SessionView[] {
    return this.#dr.state
      .sessions()
      .filter(
        ({ abilities, strandedRecords }) => abilities.format < STOPS_FROM_FORMAT && strandedRecords > 0,
      );
  }

  #search({ id, strandedRecords }: SessionView): void {
    const primary = this.#dr.roles.primary();
    if (primary === undefined || this.#searches.get(id)?.records === strandedRecords) return;
    const search: Search = { records: strandedRecords };
    this.#searches.set(id, search);
    this.#jobs.once({
      name: 'search for a stranded rekey',
      failure: ['debug', 'could not search for a stranded rekey'],
      run: async (signal) => {
        search.rekeys = await orAborted(rekeysIn(primary.strandedRows(id)), signal);
      },
    });
  }
}

/**
 * Returns a notice for the failover report: the former primary runs a release that ignores lost rekeys, and must be upgraded
 * before it rejoins.
 */
export async function upgradeNotice({ state, deps }: DrContext): Promise<string | undefined> {
  const row = state.row();
  if (row.mode !== 'primary' || row.announceTo === undefined) return undefined;
  const promotion = await deps.barrier.read(lastPromotion);
  return promotion?.formerIgnoresRekeys && !promotion.planned
    ? KEY_TEXT.upgradeBeforeFollow(row.announceTo.primaryClusterName || 'The former primary')
    : undefined;
}

/** Returns the last rekey in each stranded set. */
async function rekeysIn(rows: StrandedRows): Promise<readonly Rekey[]> {
  const rekeys = new Map<string, Rekey>();
  for (const set of await setsIn(rows)) {
    if (set.cause === 'performance') continue;
    for await (const { ops, time } of walEntriesIn(rows, set)) {
      const value = ops.find(({ key }) => key === SEAL_CONFIG_KEY)?.value;
      if (value !== undefined) rekeys.set(set.id, { config: parseJsonEntry(value), time });
    }
  }
  return [...rekeys.values()];
}
