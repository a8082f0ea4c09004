/**
 * Keeps the signed reports complete on every cluster of a DR replication set. A cluster signs its own operations when they have
 * ended. The primary names a digest of its reports in each heartbeat, and a secondary whose digest differs exchanges the missing
 * ones with it, in both directions.
 */
import type { Report } from '@holdfast/api/failover';
import type { ReportEntry, SignedReport } from '@holdfast/api/report';
import { toHex, utf8 } from '../../../base/bytes.ts';
import type { Signal } from '../../../base/env.ts';
import { Jobs } from '../../../base/jobs.ts';
import { HEARTBEAT_MS } from '../../../base/limits.ts';
import { Mutex } from '../../../base/mutex.ts';
import { orAborted } from '../../../base/scope.ts';
import { getJson } from '../../../storage/barrier/json-entry.ts';
import type { Entry } from '../../../storage/engine/engine.ts';
import type { Dr } from '../../dr/dr.ts';
import { callPrimary, Declined, type ReportsMessage, UNKNOWN_REQUEST } from '../../dr/peer-rpc.ts';
import { UNREPORTED_PREFIX, unreportedRestoreOf, unresolvedNote } from '../../dr/restore-notes.ts';
import { lastPromotion } from '../facts/former-primary.ts';
import { lostWritesOf } from '../facts/lost-writes.ts';
import { selfOf } from '../facts/peers.ts';
import { drSnapshotOf } from '../facts/snapshot.ts';
import { readRuns, resumableRun } from '../workflows/journal.ts';
import { entryOf, entryOfRun, recordOfRestore, recordOfRun } from './records.ts';
import { nameOf, newAmong, ReportStore } from './store.ts';

/** Where releases up to 0.5.0 store the records of drills. They stay there, for a rollback. */
const FORMER_DRILLS_PREFIX = 'own/drill/record/';
const SCANNED_MAX = 1000;
/** A message ends with the report that takes it over this size. */
const OFFER_BYTES_MAX = 256 * 1024;
const ROUNDS_MAX = 32;
/** The pause after an exchange that has left the digests as they were. */
const RETRY_MS_MAX = 60_000;

export class Reports {
  readonly store: ReportStore;
  readonly #dr: Dr;
  readonly #runningId: () => number | undefined;
  readonly #jobs: Jobs;
  readonly #collecting = new Mutex();
  /** Whether an operation may have ended, or the store may have changed, since the last `collect`. */
  #isStale = true;
  /** Only the active node signs. */
  #isStarted = false;
  #digest = '';
  #lastExchange = { digests: '', monotonic: 0 };

  constructor(dr: Dr, runningId: () => number | undefined) {
    this.#dr = dr;
    this.#runningId = runningId;
    this.#jobs = new Jobs(dr.deps.env, 'replication');
    this.store = new ReportStore(dr.deps, () => this.changed());
  }

  start(sealed: Signal): void {
    [this.#isStarted, this.#isStale] = [true, true];
    this.#jobs.start(sealed);
    this.#jobs.loop({
      name: 'sign and replicate the reports',
      failure: ['warn', 'could not sign or replicate the reports; retrying'],
      quietMs: RETRY_MS_MAX,
      retryMs: [HEARTBEAT_MS, RETRY_MS_MAX],
      run: async (signal) => {
        await orAborted(this.collect(), signal);
        await this.#exchange(signal);
        return HEARTBEAT_MS;
      },
    });
  }

  stop(): Promise<void> {
    this.#isStarted = false;
    return this.#jobs.stop();
  }

  /** Call it when an operation may have ended, or its facts have changed. */
  changed(): void {
    this.#isStale = true;
    this.#jobs.wake();
  }

  /** Identifies the set of reports as of the last `collect`; '' if there is none. */
  digest(): string {
    return this.#digest;
  }

  /** Like `digest`, after the operations that have ended are signed. */
  async currentDigest(): Promise<string> {
    await this.#isReadable();
    return this.#digest;
  }

  /** Signs the operations of this cluster that have no report yet. */
  collect(): Promise<void> {
    return this.#collecting.run(async () => {
      if (!this.#isStarted || !this.#isStale || this.#dr.state.role() === 'bootstrapping') return;
      this.#isStale = false;
      try {
        await this.#signRuns();
        await this.#signRestores();
        await this.#adoptFormerDrills();
        const names = await this.store.names();
        this.#digest =
          names.length === 0 ? '' : toHex(this.#dr.deps.env.crypto.sha256(utf8(names.join()))).slice(0, 16);
      } catch (error) {
        this.#isStale = true;
        throw error;
      }
    });
  }

  /** Lists every report, newest first. `own` are the runs of this cluster, of which the last may not be signed yet. */
  async list(own: readonly Report[]): Promise<readonly ReportEntry[]> {
    const entries = new Map(own.map(entryOfRun).map((entry) => [entry.report_id, entry]));
    for (const { record } of await this.all())
      entries.set(record.id, { ...entries.get(record.id), ...entryOf(record) });
    return [...entries.values()].sort((a, b) => (a.report_id < b.report_id ? 1 : -1));
  }

  async all(): Promise<readonly SignedReport[]> {
    return (await this.#isReadable()) ? this.store.all() : [];
  }

  async find(id: string): Promise<SignedReport | undefined> {
    return (await this.#isReadable()) ? this.store.find(id) : undefined;
  }

  /** The entries that a backup file gets: a note of unresolved lost writes, and the reports. */
  async archived(withReports: boolean): Promise<readonly Entry[]> {
    const promotion = await this.#dr.deps.barrier.read(lastPromotion);
    const snapshot = drSnapshotOf(this.#dr);
    const lost = lostWritesOf(snapshot, promotion) ?? (snapshot.stranded.sets > 0 ? snapshot.stranded : null);
    const notes =
      lost === null ? [] : [unresolvedNote('state' in lost && lost.state === 'unknown' ? 0 : lost.records)];
    return !withReports || !(await this.#isReadable()) ? notes : [...notes, ...(await this.store.entries())];
  }

  /** Stores what another cluster offers, and returns the names held here, with reports that the other lacks. */
  async answer({ held, offered }: ReportsMessage): Promise<ReportsMessage> {
    for (const report of offered) await this.store.adopt(report);
    await this.collect();
    const names = await this.store.names();
    const lacking: SignedReport[] = [];
    let bytes = 0;
    for (const name of newAmong(names, held)) {
      const report = await this.store.read(name);
      if (report === undefined) continue;
      lacking.push(report);
      bytes += JSON.stringify(report).length;
      if (bytes > OFFER_BYTES_MAX) break;
    }
    return { held: names, offered: lacking };
  }

  /** Brings the store up to date for a reader. It is closed during an initial sync, at whose end the barrier closes briefly. */
  async #isReadable(): Promise<boolean> {
    // A storage that accepts no writes can still be read. The job logs that failure.
    await this.collect().catch(() => undefined);
    return this.#dr.state.role() !== 'bootstrapping';
  }

  async #exchange(signal: Signal): Promise<void> {
    const { deps, state } = this.#dr;
    const [row, view] = [state.row(), state.view()];
    if (row.mode !== 'secondary' || row.link === undefined || view.state !== 'stream-wals') return;
    const theirs = view.primaryReports ?? '';
    const [digests, monotonic] = [
      `${view.streamStarted} ${theirs} ${this.#digest}`,
      deps.env.clock.monotonic(),
    ];
    const last = this.#lastExchange;
    if (theirs === this.#digest || (digests === last.digests && monotonic - last.monotonic < RETRY_MS_MAX))
      return;
    let message: ReportsMessage = { held: await this.store.names(), offered: [] };
    for (let round = 0; round < ROUNDS_MAX; round++) {
      const reply = await callPrimary(deps, row.link, { kind: 'reports', ...message }, signal).catch(
        unlessUnknown,
      );
      if (reply === undefined) break;
      message = await orAborted(this.answer(reply), signal);
      if (message.offered.length === 0 && newAmong(reply.held, message.held).length === 0) break;
    }
    this.#lastExchange = { digests, monotonic };
  }

  async #signRuns(): Promise<void> {
    const { barrier, config } = this.#dr.deps;
    // Read before the journal, so that a run which ends meanwhile is not signed without its last step.
    const runningId = this.#runningId();
    const runs = await readRuns(this.#dr);
    const open = [runningId, this.#runningId(), resumableRun(barrier.ledger, runs)?.id];
    const records = runs
      .filter(({ id }) => !open.includes(id))
      .map((run) => recordOfRun(run, config.version));
    const wanted = await this.store.wanted(records.map(nameOf));
    for (const record of records) if (wanted.includes(nameOf(record))) await this.store.add(record);
  }

  async #signRestores(): Promise<void> {
    const { barrier, config } = this.#dr.deps;
    for (const key of await barrier.read((tx) => tx.scan(UNREPORTED_PREFIX, SCANNED_MAX))) {
      await this.store.add(recordOfRestore(unreportedRestoreOf(key), selfOf(this.#dr), config.version));
      await barrier.transact(async (tx) => tx.delete(key));
    }
  }

  async #adoptFormerDrills(): Promise<void> {
    const { barrier } = this.#dr.deps;
    const ids = await barrier.read((tx) => tx.list(FORMER_DRILLS_PREFIX));
    const wanted = await this.store.wanted(ids.map((id) => `drill-${id}.1`));
    for (const id of ids.filter((one) => wanted.includes(`drill-${one}.1`))) {
      const report = await barrier.read((tx) => getJson<SignedReport>(tx, FORMER_DRILLS_PREFIX + id));
      if (report !== undefined) await this.store.adopt(report);
    }
  }
}

/** A primary of 0.5.0 takes no reports. They follow when it is upgraded. */
function unlessUnknown(error: unknown): undefined {
  if (error instanceof Declined && error.message === UNKNOWN_REQUEST) return undefined;
  throw error;
}
