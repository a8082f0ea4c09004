/**
 * Whether this cluster is a copy: it has the data of another cluster, the original, which may still serve. A restore of another
 * cluster's data makes it one, and so does leaving a replication set, or the source of a warm standby, without a promotion. After an
 * import only the imported mounts are copies. An operator ends that with `replace-original` (docs/formats/copy.md).
 *
 * Invariant
 *   R62  A copy changes nothing that it shares with the original. It fences none of its clusters, admits none of its
 *        secondaries, and writes neither to its witness nor to its backups. It rotates and revokes nothing in external systems,
 *        except the secrets that it has issued itself.
 *
 * Another cluster's data is restored while sealed, so it gets a note: a key without a value. The first active role turns that into
 * the record, which the copy's own DR secondaries replicate. While there is only the note, everything counts as the original's.
 */
import { EMPTY } from '../../base/bytes.ts';
import { badRequest, type Refusal } from '../../base/refusal.ts';
import { parseMountPrefix } from '../../model/mounts/mount.ts';
import { mountByUuid } from '../../model/mounts/table.ts';
import type { BarrierControl } from '../../storage/barrier/barrier.ts';
import { getJson, putJson } from '../../storage/barrier/json-entry.ts';
import { inNamespace } from '../../storage/barrier/namespace-view.ts';
import type { ReadTx, Tx } from '../../storage/barrier/store.ts';
import type { Entry } from '../../storage/engine/engine.ts';
import { type Feature, featureKey } from '../../storage/ledger/features.ts';
import { storeFirstUse } from '../link/first-use.ts';
import { deleteAll } from '../skeleton/rows.ts';
import type { StrandedSet } from '../skeleton/stranded/set.ts';
import type { ReplicationDeps } from './deps.ts';
import { type Author, linksIn } from './fencing/ask-original.ts';
import type { RoleStore } from './role-store.ts';
import { fenceIn, type Link, type RoleRow } from './rows.ts';

export const COPY_FEATURE: Feature = 'local-copy';

/** Only in a snapshot, and in its restored data until that serves. */
export const AUTHOR_KEY = 'own/core/snapshot-author';
const NOTES = 'own/core/copy/';
const PREFIX = 'local/core/copy/';
const RECORD_KEY = `${PREFIX}original`;
const IMPORTED = `${PREFIX}imported/`;
const PAGE_KEYS_MAX = 1000;

const REMEDY = 'If the original has stopped for good, run "holdfast operator dr replace-original"';

export const COPY_TEXT = {
  cluster: `This cluster is a copy of another one. It rotates and revokes nothing of the original's, and takes none of its secondaries. Unless it became one by leaving its replication set, it runs no inherited backups and no hooks. ${REMEDY}.`,
  left: `This cluster is now a copy of its former primary: it rotates and revokes nothing that the two share. ${REMEDY}.`,
  mounts: `This cluster has imported mounts, whose accounts it does not rotate or change. ${REMEDY}.`,
  refuses: (what: string) => `this is a copy of another cluster, so it does not ${what}. ${REMEDY}`,
} as const;

/** What a copy shares with its original. */
type Original = {
  /** Secondaries from before this time are the original's. Unix time in ms. */
  readonly since: number;
  /** The same for leases. A restore in place moves it, because a newer snapshot has later leases of the original. */
  readonly leasesSince: number;
  /** The last WAL entry before the copy served. */
  readonly index: number;
  /** Absent if the original had no DR replication. */
  readonly setId?: string | undefined;
  /** The IDs of the original and of its former primaries. */
  readonly clusters: readonly string[];
  /** The IDs of its backup destinations. */
  readonly destinations: readonly string[];
  /** How to ask whether it still runs. They outlast this cluster's DR role. */
  readonly links: readonly Link[];
  readonly author?: Author | undefined;
  /** This cluster was a member of the original's replication set. Its hooks, and its history of backups, are its own. */
  readonly hasLeft?: true;
};

/**
 * `kept`: the original may still serve. `converted`: the same, for a Vault or OpenBao, with which it shares no history. `replaces`:
 * the operator has said that the original has stopped.
 */
const NOTE_KINDS = ['kept', 'converted', 'replaces'] as const;
type Note = (typeof NOTE_KINDS)[number];

/** What the code that calls external systems needs to know. */
export type CopyGuard = Pick<CopyState, 'sharesMount' | 'hasIssued'>;

/** The note for data that comes from another cluster. */
export function noteOfCopy(note: Note): Entry {
  return { key: NOTES + note, value: EMPTY };
}

/** A cluster that follows a primary gets that one's state with its data. */
export function deleteCopyNotes(tx: Tx): void {
  for (const note of NOTE_KINDS) tx.delete(NOTES + note);
  tx.delete(AUTHOR_KEY);
}

/**
 * Returns where this cluster became a copy, for the stranded set of its WAL entries after `fork`. Undefined if it is none, or if
 * that is before the fork: a primary that has the record is a cluster of the copy itself.
 */
export async function copySince(barrier: BarrierControl, fork: number): Promise<StrandedSet['copy']> {
  try {
    const record = await barrier.read((tx) => getJson<Original>(tx, RECORD_KEY));
    if (record === undefined || record.index < fork) return undefined;
    return { index: record.index, ...(record.hasLeft && { hasLeft: true }) };
  } catch {
    // Damaged data must not keep a cluster from the sync or restore that replaces it. An operator then decides on every write.
    return barrier.ledger.features().includes(COPY_FEATURE) ? { index: 0, hasLeft: true } : undefined;
  }
}

export function copyRefusal(what: string): Refusal {
  return badRequest(COPY_TEXT.refuses(what));
}

export class CopyState {
  readonly #deps: ReplicationDeps;
  readonly #store: RoleStore;
  #note: Note | undefined;
  #record: Original | undefined;
  /** The storage prefixes of the imported mounts. */
  #imported = new Set<string>();

  constructor(deps: ReplicationDeps, store: RoleStore) {
    this.#deps = deps;
    this.#store = store;
  }

  /** Loads the state, before each role starts. */
  async load(): Promise<void> {
    const [[note], record, imported] = await this.#deps.barrier.read((tx) =>
      Promise.all([tx.scan(NOTES, 1), getJson<Original>(tx, RECORD_KEY), importedIn(tx)]),
    );
    this.#note = NOTE_KINDS.find((kind) => note === NOTES + kind);
    this.#record = record;
    this.#imported = new Set(imported);
  }

  /** What is a copy: the whole cluster, some imported mounts, or nothing. */
  extent(): 'cluster' | 'mounts' | undefined {
    if (this.#shares(() => true)) return 'cluster';
    return this.#imported.size > 0 ? 'mounts' : undefined;
  }

  /** The branch of a new epoch. The first one of a restored copy begins a history of backups apart from the original's. */
  branch<B extends 'copy' | 'failover'>(usual: B): B | 'rehearsal' {
    return this.#note === 'kept' ? 'rehearsal' : usual;
  }

  sharesMount({ prefix }: { readonly prefix: string }): boolean {
    return this.#imported.has(prefix) || this.#shares(() => true);
  }

  /** Whether this cluster itself has issued a lease of that `time`. */
  hasIssued(time: number): boolean {
    return !this.#shares(({ leasesSince }) => time < leasesSince);
  }

  sharesSecondary(created: number): boolean {
    return this.#shares(({ since }) => created < since);
  }

  sharesCluster(clusterId: string): boolean {
    return this.#shares(({ clusters }) => clusters.includes(clusterId));
  }

  sharesSet(setId: string): boolean {
    return this.#shares((original) => original.setId === setId);
  }

  sharesDestination(id: string): boolean {
    return this.#shares(({ destinations }) => destinations.includes(id));
  }

  /** Whether this cluster is a copy because it has left its replication set. */
  hasLeft(): boolean {
    return this.extent() === 'cluster' && this.runsHooks();
  }

  runsHooks(): boolean {
    return !this.#shares(({ hasLeft }) => !hasLeft);
  }

  waysToOriginal(): Pick<Original, 'author' | 'links'> {
    return this.#record ?? { links: [] };
  }

  /**
   * Makes this cluster a copy in the transaction in which it leaves its replication set as a second writer. Returns false if it is
   * one already, or was restored to replace its original and has not been fenced since.
   */
  async leave(tx: Tx): Promise<boolean> {
    const { barrier, env } = this.#deps;
    const row = this.#store.row();
    if (this.#note === 'replaces') {
      if (!wasFenced(row)) return false;
      tx.delete(NOTES + this.#note);
      tx.put(noteOfCopy('kept').key, EMPTY);
    }
    if (this.#note === undefined && (await tx.get(RECORD_KEY)) !== undefined) return false;
    putJson(tx, RECORD_KEY, {
      since: 0,
      leasesSince: this.#timeAfter(barrier),
      index: barrier.ledger.head().index,
      clusters: [],
      destinations: [],
      links: linksIn(env.crypto, row),
      hasLeft: true,
    } satisfies Original);
    await storeFirstUse(this.#deps, tx, COPY_FEATURE);
    return this.#note === undefined;
  }

  /**
   * Turns the note into the record, before the active role serves. A cluster without DR replication has opened no epoch of its own
   * yet. It does so now, so that its backup files belong to one history.
   */
  async settle(clusterId: string): Promise<void> {
    const { barrier, env } = this.#deps;
    const note = this.#note;
    if (note === undefined) return;
    const [row, destinations] = [this.#store.row(), await this.#destinationsIn(barrier)];
    const since = this.#timeAfter(barrier);
    const setId = row.mode === 'disabled' ? undefined : row.setId;
    const write = async (tx: Tx) => {
      const author = await getJson<Author>(tx, AUTHOR_KEY);
      deleteCopyNotes(tx);
      if (note === 'replaces') return deleteRecord(tx);
      putJson(tx, RECORD_KEY, {
        since,
        leasesSince: since,
        index: barrier.ledger.head().index,
        setId,
        clusters: peersIn(row),
        destinations,
        // A copy that was detached before it served has its links in the record of `leave`.
        links: row.mode === 'disabled' ? this.waysToOriginal().links : linksIn(env.crypto, row),
        author,
      } satisfies Original);
      await storeFirstUse(this.#deps, tx, COPY_FEATURE);
    };
    if (row.mode === 'disabled' && note !== 'converted')
      await barrier.openEpoch(clusterId, write, undefined, false, this.branch('copy'));
    else await barrier.transact(write);
    await this.load();
    if (note !== 'replaces') env.log.named('core').write('warn', COPY_TEXT.cluster);
  }

  /** Records that an import has created the mount with this storage prefix. */
  async noteImported(inMount: Tx, prefix: string): Promise<void> {
    const tx = inNamespace(inMount, undefined);
    tx.put(IMPORTED + encodeURIComponent(prefix), EMPTY);
    await this.#deps.versionGate?.().useIfSupported(tx, COPY_FEATURE);
    tx.afterCommit(() => void this.#imported.add(prefix));
  }

  /** Forgets imported mounts that were disabled. It stops at the first one that exists. */
  async forgetDisabled(): Promise<void> {
    for (const prefix of this.#imported) {
      const id = parseMountPrefix(prefix);
      if (await this.#deps.barrier.read((tx) => mountByUuid(tx, id, id.uuid))) return;
      await this.#deps.barrier.transact(async (tx) => {
        tx.delete(IMPORTED + encodeURIComponent(prefix));
        await releaseFeature(tx);
      });
      this.#imported.delete(prefix);
    }
  }

  /** This cluster replaces the original. */
  async end(): Promise<void> {
    await this.#deps.barrier.transact(async (tx) => {
      deleteCopyNotes(tx);
      await deleteAll(tx, IMPORTED);
      await deleteRecord(tx);
    });
    await this.load();
  }

  /** A restore in place keeps this state: it makes `restored` as much a copy as this cluster is now, unless `replacesOriginal`. */
  async keepIn(restored: BarrierControl, replacesOriginal: boolean | undefined): Promise<void> {
    const { barrier } = this.#deps;
    const before = replacesOriginal ? undefined : this.#record;
    const [own = [], all = []] = before
      ? [await this.#destinationsIn(barrier), await this.#destinationsIn(restored)]
      : [];
    const record = before && {
      ...before,
      leasesSince: this.#timeAfter(restored),
      destinations: [...new Set([...before.destinations, ...all.filter((id) => !own.includes(id))])],
    };
    const usesFeature = barrier.ledger.features().includes(COPY_FEATURE);
    await restored.transact(async (tx) => {
      await deleteAll(tx, PREFIX);
      if (record !== undefined) putJson(tx, RECORD_KEY, record);
      for (const prefix of this.#imported) tx.put(IMPORTED + encodeURIComponent(prefix), EMPTY);
      if (usesFeature) await storeFirstUse(this.#deps, tx, COPY_FEATURE);
      await releaseFeature(tx);
    });
  }

  async #destinationsIn(data: BarrierControl): Promise<readonly string[]> {
    const { backupDestinations } = this.#deps;
    return backupDestinations ? data.read(backupDestinations) : [];
  }

  /** A time after all writes in `data`. The clock of the original may have been ahead. */
  #timeAfter(data: BarrierControl): number {
    return Math.max(this.#deps.env.clock.now(), data.ledger.head().time + 1);
  }

  #shares(test: (original: Original) => boolean): boolean {
    if (this.#note !== undefined) return this.#note !== 'replaces';
    // On a DR secondary the record ends with a WAL entry of its primary, which also ends the feature.
    const record = this.#record;
    return (
      record !== undefined && this.#deps.barrier.ledger.features().includes(COPY_FEATURE) && test(record)
    );
  }
}

function wasFenced(row: RoleRow): boolean {
  return fenceIn(row) !== undefined || (row.mode === 'secondary' && row.formerPrimary?.wasFenced === true);
}

/** The clusters that the restored role would announce an epoch to. */
function peersIn(row: RoleRow): readonly string[] {
  if (row.mode !== 'primary') return [];
  const linked = [row.original, row.announceTo, row.formerly].map((link) => link?.primaryClusterId);
  return [row.copyOf?.clusterId, ...linked].filter((id) => id !== undefined);
}

async function importedIn(tx: ReadTx): Promise<readonly string[]> {
  const keys: string[] = [];
  for (let page = await tx.scan(IMPORTED, PAGE_KEYS_MAX); page.length > 0;) {
    keys.push(...page);
    page = page.length < PAGE_KEYS_MAX ? [] : await tx.scan(IMPORTED, PAGE_KEYS_MAX, page.at(-1));
  }
  return keys.map((key) => decodeURIComponent(key.slice(IMPORTED.length)));
}

async function deleteRecord(tx: Tx): Promise<void> {
  if ((await tx.get(RECORD_KEY)) !== undefined) tx.delete(RECORD_KEY);
  await releaseFeature(tx);
}

/** Once nothing is a copy, older versions may open the data again. */
async function releaseFeature(tx: Tx): Promise<void> {
  const key = featureKey(COPY_FEATURE);
  if ((await tx.scan(PREFIX, 1)).length === 0 && (await tx.get(key)) !== undefined) tx.delete(key);
}
