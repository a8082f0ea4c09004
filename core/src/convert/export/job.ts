/**
 * The state of one export to Vault or OpenBao, or of its dry run, between the requests that drive it. It lives in the memory of
 * the active node, and belongs to no request. The operator prepares it, key holders `submit` their shares, and the operator calls
 * `start`, downloads the `archive` and calls `complete`. The hold stops writes from the start on. `operator` identifies the token
 * that prepared the export.
 *
 * Invariants:
 * - No snapshot leaves before a quorum of key holders has consented, and only the token that prepared the export gets it.
 * - Every end but `completed` releases the hold on writes, so the cluster serves as before.
 */
import {
  EXPORT_SILENCE_MS,
  type ExportAttempt,
  type ExportReport,
  type ExportState,
  type ExportStatus,
} from '@holdfast/api/export-status';
import { messageOf } from '@holdfast/api/values';
import { assert } from '../../base/assert.ts';
import { type Bytes, equalConstantTime, utf8 } from '../../base/bytes.ts';
import type { Log } from '../../base/env.ts';
import { uuid } from '../../base/ids.ts';
import { Mutex } from '../../base/mutex.ts';
import { paceOf } from '../../base/pace.ts';
import { badRequest, deniedByPolicy, Refusal } from '../../base/refusal.ts';
import { createScope } from '../../base/scope.ts';
import type { ExportRequest, ExportSteps } from '../../requests/kernel/exports.ts';
import type { Archive } from '../../storage/archive/archive.ts';
import { countBytes } from '../../storage/archive/write.ts';
import type { ExportDeps } from './deps.ts';
import { Hold } from './hold.ts';
import { NO_OUTPUT, type Output, ScratchOutput } from './output.ts';
import { Quorum } from './quorum.ts';
import { runExport } from './run.ts';
import { SortedRows } from './sorted-rows.ts';
import { type OpenTarget, openTarget } from './target.ts';
import { TEXT } from './texts.ts';

/** The free disk that an export needs, as a multiple of the data: for its rows, and for the snapshot. */
const SPACE_FACTOR = 3;
/** How long key holders and the operator may take until the start, ms. */
const PREPARED_MS_MAX = 3_600_000;
const WATCH_MS = 1000;
const LOGGED_ITEMS = 100_000;

export class ExportJob implements ExportSteps {
  readonly #deps: ExportDeps;
  readonly #request: Pick<ExportRequest, 'operator' | 'targetAddress' | 'isDryRun' | 'isQuick' | 'isPartial'>;
  readonly #target: OpenTarget;
  readonly #quorum: Quorum;
  readonly #hold: Hold;
  readonly #nonce: string;
  readonly #log: Log;
  readonly #scope = createScope();
  readonly #cleanup = new AsyncDisposableStack();
  /** Serializes the operator's steps, the key shares and a cancellation. */
  readonly #steps = new Mutex();
  #tokenTexts: readonly string[];
  #state: Exclude<ExportState, 'none'> = 'awaiting-keys';
  #failure = '';
  #items = 0;
  #report: ExportReport | undefined;
  #output: ScratchOutput | undefined;
  #wasSent = false;
  #isCompleting = false;
  /** When the operator last sent a request, on the monotonic clock. */
  #operatorSeen: number;
  #ended: Promise<void> | undefined;

  private constructor(
    deps: ExportDeps,
    request: ExportRequest,
    target: OpenTarget,
    quorum: Quorum,
    hold: Hold,
  ) {
    const { env } = deps.core;
    const { operator, targetAddress, isDryRun, isQuick, isPartial } = request;
    this.#deps = deps;
    this.#request = { operator, targetAddress, isDryRun, isQuick, isPartial };
    this.#tokenTexts = request.tokenTexts;
    this.#target = this.#cleanup.adopt(target, (it) => it.close());
    this.#quorum = quorum;
    this.#hold = hold;
    this.#nonce = uuid(env.entropy);
    this.#log = env.log.named(isDryRun ? 'export.dry-run' : 'export');
    this.#operatorSeen = env.clock.monotonic();
  }

  /** Prepares an export. Throws Refusal 400 for a cluster or a target with which it cannot succeed. */
  static async prepare(deps: ExportDeps, request: ExportRequest): Promise<ExportJob> {
    const { core, edge } = deps;
    const hold = new Hold(deps);
    await hold.check(request.isDryRun);
    const quorum = await Quorum.of(core);
    const job = new ExportJob(deps, request, await openTarget(core.env, edge, request), quorum, hold);
    job.#log.write('warn', 'an export was prepared', { target: request.targetAddress });
    if (request.isDryRun) job.#read(async () => NO_OUTPUT);
    else
      job.#scope.run(
        () => job.#watchOperator(),
        (error) => void job.#fail(messageOf(error)),
      );
    return job;
  }

  hasNonce(nonce: string): boolean {
    return equalConstantTime(utf8(nonce), utf8(this.#nonce));
  }

  /** Whether another export must wait for this one. It need not once the operator has gone silent. */
  isInUse(): boolean {
    return this.#ended === undefined && (this.#isCompleting || this.#silenceMs() < EXPORT_SILENCE_MS);
  }

  /** Returns the public status. It names no path, because its reader has no token. */
  attempt(): ExportAttempt {
    return {
      nonce: this.#nonce,
      state: this.#state,
      message: TEXT.state(this.#state, this.#request.isDryRun),
      target_address: this.#request.targetAddress,
      progress: this.#quorum.progress(),
      required: this.#quorum.required,
    };
  }

  status(operator: string): Omit<ExportStatus, 'exported'> {
    if (operator === this.#request.operator) this.#operatorSeen = this.#deps.core.env.clock.monotonic();
    return {
      ...this.attempt(),
      ...(this.#state === 'failed' && { message: TEXT.failed(this.#failure, this.#request.isDryRun) }),
      dry_run: this.#request.isDryRun,
      items: this.#items,
      ...(this.#report && { report: this.#report }),
    };
  }

  /** Submits a key share. A quorum authorizes the export. */
  submit(share: Bytes, remoteAddress: string): Promise<void> {
    return this.#steps.run(async () => {
      this.#mustBe('awaiting-keys');
      const isMet = await this.#quorum.submit(share, remoteAddress).catch((error: unknown) => {
        // The limit on wrong shares also bounds these lines.
        if (error instanceof Refusal && error.status === 400)
          this.#log.write('warn', 'a key share for the export was refused', {
            remote_address: remoteAddress,
          });
        throw error;
      });
      this.#mustBe('awaiting-keys');
      this.#log.write('warn', 'a key share was submitted for the export', { remote_address: remoteAddress });
      if (isMet) this.#become('authorized');
    });
  }

  /** Stops writes, and starts reading the data in the background. */
  start(operator: string): Promise<void> {
    return this.#steps.run(async () => {
      this.#admit(operator, 'authorized');
      await this.#hold.check();
      await this.#quorum.mustBeMet();
      this.#admit(operator, 'authorized');
      this.#read(async () => {
        const { core, edge } = this.#deps;
        const bytes = await countBytes(core.barrier.ledger, paceOf(core.env), this.#scope.signal);
        // Test the free space before writes stop.
        await (await edge.scratchFile(SPACE_FACTOR * bytes)).discard();
        const createFile = async (size: number) =>
          this.#cleanup.adopt(await edge.scratchFile(size), (it) => it.discard());
        const rows = new SortedRows(createFile, paceOf(core.env));
        this.#output = new ScratchOutput(rows, this.#target.keyring, core.env.entropy);
        await this.#hold.begin();
        return this.#output;
      });
    });
  }

  /** Returns the finished snapshot for the target. */
  archive(operator: string): Archive {
    this.#admit(operator, 'ready');
    const { index, term } = this.#target.snapshot;
    this.#log.write('warn', 'sending the snapshot of the export');
    return {
      isForeign: true,
      state: this.#snapshotState(),
      summary: () => ({ index, term }),
      seal: (sums) => {
        // Once the export has ended, the target's key is wiped.
        this.#mustBe('ready');
        this.#wasSent = true;
        return this.#target.seal(sums);
      },
    };
  }

  /** Takes this cluster out of service, after the snapshot was downloaded. */
  complete(operator: string): Promise<void> {
    return this.#steps.run(async () => {
      this.#admit(operator, 'ready');
      if (!this.#wasSent) throw badRequest(TEXT.notSent);
      this.#isCompleting = true;
      try {
        await this.#hold.complete();
      } catch (error) {
        await this.#fail(messageOf(error));
        throw error;
      }
      await this.#end('completed');
    });
  }

  cancel(): Promise<void> {
    return this.#steps.run(() => this.#fail(TEXT.cancelled));
  }

  /** Called when the node's replication role stops. Unless the export itself caused that or is completing, it fails. */
  roleEnded(): void {
    // While it completes, the stored marker decides.
    if (this.#hold.takeOwnChange()) return;
    if (this.#isCompleting) this.#hold.release();
    else void this.#fail(TEXT.abandoned);
  }

  #read(open: () => Promise<Output>): void {
    const { core } = this.#deps;
    const { isDryRun, isQuick, isPartial } = this.#request;
    this.#become('exporting');
    const progress = (items: number) => {
      this.#items = items;
      if (items % LOGGED_ITEMS === 0) this.#log.write('info', 'exporting', { items });
    };
    this.#scope.run(
      async (signal) => {
        const output = await open();
        const report = await runExport({
          core,
          target: this.#target,
          isDryRun,
          isQuick,
          tokenTexts: this.#tokenTexts,
          output,
          signal,
          progress,
        });
        this.#tokenTexts = [];
        this.#report = report;
        if (isDryRun) return void this.#end('completed');
        if (report.blockers.length > 0) throw badRequest(TEXT.blocked);
        if (report.losses.length > 0 && !isPartial) throw badRequest(TEXT.needsPartial);
        await this.#output?.joinParts(paceOf(core.env));
        this.#hold.mustBeUnchanged();
        if (!signal.aborted) this.#become('ready');
      },
      (error) => void this.#fail(messageOf(error)),
    );
  }

  async *#snapshotState(): AsyncGenerator<Bytes> {
    assert(this.#output !== undefined, 'an export that is ready has its output');
    this.#mustBe('ready');
    for await (const piece of this.#output.state(
      this.#target.snapshot.spool.scan(''),
      paceOf(this.#deps.core.env),
    )) {
      yield piece;
      this.#mustBe('ready');
    }
  }

  async #watchOperator(): Promise<void> {
    const { clock, timers } = this.#deps.core.env;
    for (const prepared = clock.monotonic(); ; await timers.sleep(WATCH_MS, this.#scope.signal)) {
      const holds = this.#state === 'exporting' || this.#state === 'ready';
      if (!holds && clock.monotonic() - prepared > PREPARED_MS_MAX) throw badRequest(TEXT.expired);
      if (holds && !this.#isCompleting && this.#silenceMs() > EXPORT_SILENCE_MS)
        throw badRequest(TEXT.silent);
    }
  }

  #silenceMs(): number {
    return this.#deps.core.env.clock.monotonic() - this.#operatorSeen;
  }

  #admit(operator: string, state: ExportState): void {
    if (operator !== this.#request.operator) throw deniedByPolicy(TEXT.otherToken);
    this.#operatorSeen = this.#deps.core.env.clock.monotonic();
    this.#mustBe(state);
  }

  #mustBe(state: ExportState): void {
    if (this.#state !== state || this.#request.isDryRun) throw badRequest(this.attempt().message);
  }

  #become(state: Exclude<ExportState, 'none'>): void {
    this.#state = state;
    const text =
      state === 'failed' ? TEXT.failed(this.#failure, this.#request.isDryRun) : this.attempt().message;
    this.#log.write(this.#request.isDryRun ? 'info' : 'warn', text);
  }

  #fail(cause: string): Promise<void> {
    this.#failure ||= cause;
    return this.#end('failed');
  }

  /** Ends the job. Only the first call has an effect, and it never rejects. */
  #end(state: 'completed' | 'failed'): Promise<void> {
    if (this.#ended !== undefined) return this.#ended;
    this.#become(state);
    this.#hold.release();
    this.#quorum.clear();
    this.#tokenTexts = [];
    this.#ended = this.#scope
      .end()
      .then(() => this.#cleanup.disposeAsync())
      .catch((error: unknown) =>
        this.#log.write('warn', 'failed to remove the scratch data', { reason: messageOf(error) }),
      );
    return this.#ended;
  }
}
