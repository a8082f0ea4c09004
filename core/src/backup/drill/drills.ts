/** Runs the drills of this DR secondary, one at a time. A real promotion or a seal cancels a drill and never waits for it. */
import { DRILL_INTERRUPTED, type DrillCheck, type DrillStatus, type DrillSummary } from '@holdfast/api/drill';
import { badRequest } from '../../base/refusal.ts';
import { goDuration } from '../../base/time.ts';
import type { Request } from '../../model/logical/request.ts';
import { LAST_DRILL_KEY, type LastDrill } from '../../replication/operations/facts/last-drill.ts';
import { putJson } from '../../storage/barrier/json-entry.ts';
import { type BackupDeps, type CopyRequest, type CopyResponse, requireBackupIo } from '../deps.ts';
import { Drill, type DrillOptions } from './drill.ts';

/**
 * The longest hold: the period in which the operator's programs may send requests to a drill's copy. It is limited because the
 * copy keeps the policies and passwords that it started with.
 */
const HOLD_MS_MAX = 4 * 3_600_000;

export class Drills {
  readonly #deps: BackupDeps;
  #running: Drill | undefined;
  #ended: Promise<void> = Promise.resolve();

  constructor(deps: BackupDeps) {
    this.#deps = deps;
  }

  /** Starts a drill, and returns its ID. */
  start(options: DrillOptions): string {
    const { replication, barrier } = this.#deps;
    requireBackupIo(this.#deps);
    if (replication.drMode() !== 'secondary' || barrier.ledger.repairing()) {
      throw badRequest('a drill needs a DR secondary that has all its data');
    }
    if (options.holdMs < 0 || options.holdMs > HOLD_MS_MAX) {
      throw badRequest(`hold must be between 0 and ${goDuration(HOLD_MS_MAX)}`);
    }
    if (this.#running !== undefined) {
      throw badRequest(
        `the drill ${this.#running.id} is running: wait, or cancel it with "operator dr drill -cancel -dr-token=-"`,
      );
    }
    const drill = new Drill(this.#deps, options);
    this.#running = drill;
    this.#ended = this.#runAndRecord(drill);
    return drill.id;
  }

  /** Sends a request to the copy of the running drill `id`. */
  send(id: string, request: CopyRequest, from: Request): Promise<CopyResponse> {
    return this.#drill(id).send(request, from);
  }

  /** Ends the hold with `results`, or cancels the drill without them. Resolves when its record is stored. */
  finish(id: string, results: readonly DrillCheck[] | undefined): Promise<void> {
    if (results === undefined) this.#drill(id).cancel('the operator cancelled the drill');
    else this.#drill(id).report(results);
    return this.#ended;
  }

  async status(): Promise<DrillStatus> {
    const drill = this.#running;
    const running = drill && {
      id: drill.id,
      started: drill.started,
      step: drill.step,
      percent: Math.floor(100 * drill.progress),
    };
    const { reports } = this.#deps.replication;
    const own = this.#deps.identity()?.clusterId;
    const drills = (await reports.all()).flatMap(({ record }): DrillSummary[] => {
      if ('command' in record || record.cluster_id !== own) return [];
      const { id, finished, passed, time_to_serve_ms, error } = record;
      return [{ id, finished, passed, time_to_serve_ms, error }];
    });
    return { running: running ?? null, public_key: reports.store.publicKey(), drills };
  }

  /** Reopens the audit files of a running drill (SIGHUP). */
  async reload(): Promise<void> {
    await this.#running?.audit.reload();
  }

  stop(): void {
    this.#running?.cancel(DRILL_INTERRUPTED);
  }

  stopped(): Promise<void> {
    return this.#ended;
  }

  async #runAndRecord(drill: Drill): Promise<void> {
    const { env, barrier, replication } = this.#deps;
    const log = env.log.named('backup');
    try {
      const record = await drill.run();
      const { id, finished, passed, error, time_to_serve_ms } = record;
      const last: LastDrill = { time: Date.parse(finished), passed, timeToServeMs: time_to_serve_ms };
      // A cancelled drill says nothing about the DR secondary.
      if (drill.cancelledFor === undefined)
        await barrier.transact(async (tx) => putJson(tx, LAST_DRILL_KEY, last));
      await replication.reports.store.add(record);
      const level = passed ? 'info' : 'warn';
      log.write(level, 'drill finished', { id, passed, error, time_to_serve_ms });
      const failure = drill.cancelledFor === undefined ? 'failed' : 'was cancelled';
      const outcome = passed ? `passed: the copy served after ${time_to_serve_ms} ms` : failure;
      replication.history.record('drill', level, `A drill ${outcome}.`);
    } catch (error) {
      log.write('warn', 'could not store the drill record', { id: drill.id, reason: String(error) });
    } finally {
      this.#running = undefined;
    }
  }

  #drill(id: string): Drill {
    if (this.#running?.id !== id.toUpperCase()) throw badRequest('no drill with this id is running');
    return this.#running;
  }
}
