/**
 * Reads the files of a restore plan into an empty ledger. The plan is a full backup, the incremental backups after it, and the
 * time or the deletion at which to stop. The Merkle root is compared at the end of each file. A file of this cluster's lineage
 * (the clusters that descend from the same initialization) is also authenticated. If the plan `bypasses` a gap in the files, its
 * WAL entries must pass through the given position.
 */
import type { Bytes } from '../base/bytes.ts';
import { badRequest, Refusal } from '../base/refusal.ts';
import { hasValidChecksumMac } from '../replication/dr/snapshot.ts';
import { REPORTS_PREFIX } from '../replication/operations/reports/store.ts';
import { rotationAt } from '../replication/rotation-times.ts';
import type { ArchiveFile, ArchiveRead, StateSink } from '../storage/archive/archive.ts';
import { decrypted, type LineageMac } from '../storage/archive/encryption.ts';
import { newestFirst, readMessages, readState, type StateRead } from '../storage/archive/read.ts';
import { IncrementalReplay } from '../storage/archive/replay.ts';
import { entriesIn } from '../storage/archive/write.ts';
import { ROOT_KEYS_KEY } from '../storage/barrier/barrier.ts';
import { rootKeyInfoIn } from '../storage/barrier/root-keys.ts';
import type { Entry } from '../storage/engine/engine.ts';
import type { Ledger } from '../storage/ledger/ledger.ts';
import { storedAt } from './catalog.ts';
import type { BackupDeps, Destination } from './deps.ts';
import { Fetcher } from './fetch.ts';
import { type BackupFile, lineageOf, pointOf } from './file-name.ts';
import { gapRefusal, partialRestoreHint } from './gap.ts';
import { endOf, type LoadPlan, mustHaveEnded } from './loaded/before-deletion.ts';

/** Is called for each file that was read, with the reason if it was rejected. */
export type ReadListener = (file: BackupFile, reason?: string) => void;

export type PlanSource = {
  readonly onRead?: ReadListener | undefined;
  readonly destination: Destination;
  readonly plan: LoadPlan;
  /** Accepts files under a root key that was already retired at their date, as a wrong clock or a former primary leaves them. */
  readonly force?: boolean;
  /** The MAC of the files' lineage, if that is not this cluster's. */
  readonly mac?: LineageMac | undefined;
  /** Copies of the files, which are read in their place. */
  readonly kept?: ReadonlyMap<BackupFile, ArchiveFile>;
};

type PlanSink = {
  readonly full: (state: AsyncIterable<Bytes>) => Promise<StateRead>;
  readonly incrementals: StateSink;
};

/**
 * Restores the plan's files into `ledger`. Throws Refusal 400 for a damaged file, and 503 for one that could not be fetched.
 * `progress` receives the bytes read so far.
 */
export async function fillLedger(
  deps: BackupDeps,
  source: PlanSource,
  ledger: Ledger,
  progress: (bytes: number) => void,
): Promise<ArchiveRead<StateRead>> {
  const { plan } = source;
  const replay = new IncrementalReplay(ledger, plan.moment, storedAt(plan), endOf(plan));
  const full: PlanSink['full'] = (state) =>
    readState(ledger, (message) => deps.env.crypto.sha256(message), state);
  const { keys, ...last } = await readPlan(deps, source, { full, incrementals: replay }, progress);
  await replay.settle();
  mustHaveEnded(plan, ledger.head(), last.taken.head);
  return { ...last, taken: { ...(await keys.of(ledger)), head: ledger.head(), entries: entriesIn(ledger) } };
}

/** Fetches and verifies the files, and returns the metadata of the last one. Throws like `fillLedger`. */
export async function readPlan(
  deps: BackupDeps,
  source: PlanSource,
  { full, incrementals: replay }: PlanSink,
  progress: (bytes: number) => void,
): Promise<ArchiveRead<StateRead> & { readonly keys: FileKeys }> {
  const { destination, plan, kept, mac } = source;
  const sha256 = (message: Bytes) => deps.env.crypto.sha256(message);
  using fetcher = new Fetcher(deps, destination, kept ? [] : [plan.full, ...plan.incrementals], progress);
  // A file is no older than those that it continues, whatever its name says.
  let time = 0;
  let lastGood: BackupFile | undefined;
  const keys = new FileKeys();

  async function read(file: BackupFile, take: (state: AsyncIterable<Bytes>) => Promise<StateRead>) {
    time = Math.max(time, file.time);
    const stored = kept?.get(file) ?? fetcher.open(file);
    try {
      const result = await readVerified(
        deps,
        { file, stored, mac, time: source.force ? undefined : time },
        take,
      );
      lastGood = file;
      source.onRead?.(file);
      keys.add(result.taken);
      return result;
    } catch (error) {
      if (error instanceof Refusal && error.status === 400) source.onRead?.(file, error.message);
      throw withFileName(error, file, lastGood);
    }
  }

  let last = await read(plan.full, full);
  let unseen = plan.bypasses?.point === plan.full.to ? undefined : plan.bypasses;
  const sink: StateSink = {
    begin: replay.begin,
    entries: (entries) => replay.entries(entries),
    records(records) {
      if (unseen !== undefined && records.some((record) => pointOf(record) === unseen?.point))
        unseen = undefined;
      return replay.records(records);
    },
    end: (head) => replay.end(head),
  };
  for (const file of plan.incrementals) last = await read(file, (state) => readMessages(state, sha256, sink));
  if (unseen !== undefined) throw gapRefusal(unseen.gap);
  return { ...last, keys };
}

/** Adds to a refusal the file that has caused it, and how to restore up to the `lastGood` one. */
export function withFileName(error: unknown, file: BackupFile, lastGood: BackupFile | undefined): unknown {
  if (!(error instanceof Refusal)) return error;
  const hint = partialRestoreHint(error.status === 400 ? lastGood : undefined);
  const again =
    error.status === 400 && file.level
      ? '. If the files that it was merged from still exist, another attempt reads those'
      : '';
  return new Refusal(error.status, `${file.name}: ${error.message}${again}${hint}`);
}

type OneFile = Pick<PlanSource, 'mac'> & {
  readonly file: BackupFile;
  readonly stored: ArchiveFile;
  /** The file must have been written with the root key of this time. */
  readonly time: number | undefined;
};

/** Decrypts one file for `take`, and authenticates it if it is of this cluster's lineage. Throws like `fillLedger`. */
export async function readVerified(
  { env, barrier }: BackupDeps,
  { file, stored, time, mac = (message) => barrier.lineageMac(message) }: OneFile,
  take: (state: AsyncIterable<Bytes>) => Promise<StateRead>,
): Promise<ArchiveRead<StateRead>> {
  const rotation = time === undefined ? undefined : await rotationAt(barrier, time);
  const read = await decrypted(env.crypto, mac, stored).read(take);
  if (pointOf(read.taken.head) !== file.to)
    throw badRequest('the contents of the file do not match its name');
  if (file.lineage !== lineageOf(barrier)) return read;
  if (!hasValidChecksumMac(barrier, read))
    throw badRequest('the file was changed: its checksums do not match those that its cluster sealed');
  if (!hasValidChecksumMac(barrier, read, rotation))
    throw badRequest('the file is dated after a root key rotation, but was written without the new key');
  return read;
}

/** The `own/` entries of a file. Only some files have the signed reports, which the next ones inherit. */
export function withReports(own: readonly Entry[], before: readonly Entry[]): readonly Entry[] {
  const isReport = ({ key }: Entry) => key.startsWith(REPORTS_PREFIX);
  return own.some(isReport) ? own : [...own, ...before.filter(isReport)];
}

type Keys = Pick<StateRead, 'own' | 'wrappedRootKeys'>;

/**
 * Chooses the file that supplies the keys of a restore. Each file ends with the cluster's unreplicated entries (below `own/`) and a
 * wrapped root key. The last file may end after a root key rotation that is later than the restored time, so that the keys of that
 * time cannot decrypt them. An earlier file supplies them then.
 */
class FileKeys {
  /**
   * The keys of the last file under each root key ID. The full backup precedes every restored time, so it is stored under
   * undefined.
   */
  readonly #byRootKey = new Map<string | undefined, Keys>();
  #last: Keys = { own: [], wrappedRootKeys: [] };

  /** Adds a file. Call it in the order of the restore. */
  add({ own, wrappedRootKeys, rootKeyId }: StateRead): void {
    this.#last = {
      own: withReports(own, this.#last.own),
      wrappedRootKeys: newestFirst(wrappedRootKeys, this.#last.wrappedRootKeys),
    };
    this.#byRootKey.set(this.#byRootKey.size === 0 ? undefined : rootKeyId, this.#last);
  }

  /**
   * Returns the keys of the last file that was written under the root key of `restored`, or else under the newest key that it has
   * retired. Falls back to the full backup.
   */
  async of(restored: Ledger): Promise<Keys> {
    const stored = await restored.begin().get(ROOT_KEYS_KEY);
    const info = stored && rootKeyInfoIn(stored);
    const newest = [info?.id, ...(info?.retired ?? [])].find((id) => this.#byRootKey.has(id));
    return this.#byRootKey.get(newest) ?? this.#last;
  }
}
