/**
 * The state of one restore that needs key shares, or of its dry run, between the requests that drive it and the task that does
 * its work (`start.ts`, `locked.ts`). The task belongs to no request, so no client's timeout ends it.
 *
 *   receiving → (awaiting-keys →) converting → (installing →) completed, or failed from any state
 */
import type { ConversionReport } from '@holdfast/api/conversion-report';
import type { ConversionState, ConversionStatus, RequiredKeys } from '@holdfast/api/conversion-status';
import { messageOf } from '@holdfast/api/values';
import type { Bytes } from '../../base/bytes.ts';
import type { Env, Log, Signal } from '../../base/env.ts';
import { uuid } from '../../base/ids.ts';
import { Mutex } from '../../base/mutex.ts';
import { badRequest, Refusal } from '../../base/refusal.ts';
import { createScope, orAborted, withDeadline } from '../../base/scope.ts';
import { NoFreeSpace } from '../../storage/engine/engine.ts';
import type { RestoreMarker } from '../../storage/seal/restore-marker.ts';
import { checkShareLength } from '../../storage/seal/share-text.ts';
import { blockerLines, type JobTexts, TEXT } from './texts.ts';

/** A cause of failure that names no path, so that anybody may read it. */
export class Stopped extends Error {}

/** A failure after which the converted data may or may not have replaced the former data. */
export class Uncertain extends Error {}

export type ShareCounts = { readonly shares: number; readonly threshold: number };

/** Collects the keys of a snapshot. */
export interface KeyCollector {
  /** Returns the keys that are needed next, or undefined if everything is open. */
  wanted(): RequiredKeys | undefined;
  /** Submits a share, one call at a time. After `wrong`, the same keys are needed from the start. */
  submit(share: Bytes, wanted: RequiredKeys): Promise<'counted' | 'wrong' | 'opened'>;
  /** Throws Refusal 400 for a share that is known to be wrong by itself. The others stay. */
  admit?(share: Bytes): void;
  reset(): void;
  /** Resolves if a key service opens the snapshot before the shares do. */
  opensByItself?(signal: Signal): Promise<void>;
}

export type Failure = {
  readonly status: ConversionStatus;
  readonly notice: RestoreMarker;
  readonly refusal: Refusal;
};

type State =
  | { readonly kind: 'receiving' | 'converting' | 'installing' | 'completed' }
  | {
      readonly kind: 'awaiting-keys';
      readonly keys: KeyCollector;
      readonly opened: PromiseWithResolvers<void>;
      readonly changed: () => Promise<void>;
    }
  | ({ readonly kind: 'failed' } & Failure);

/** How long a request waits for the conversion, ms. Vault's clients give up after 60 s, and others after 30 s. */
const WAIT_MS_MAX = 25_000;
/** How long key holders may take, ms. */
const KEYS_MS_MAX = 24 * 3_600_000;
/** The progress between two log lines, percent. */
const LOGGED_PERCENT = 10;

export class Job {
  readonly id: string;
  readonly isDryRun: boolean;
  readonly log: Log;
  report: ConversionReport | undefined;
  /** What the key holder who completes the quorum must know about the restored data. */
  warnings: readonly string[] = [];
  readonly #env: Env;
  readonly #texts: JobTexts;
  readonly #scope = createScope();
  readonly #submissions = new Mutex();
  readonly #begun = Promise.withResolvers<void>();
  readonly #ended = Promise.withResolvers<void>();
  #state: State = { kind: 'receiving' };
  /** The share counts of the source's own seal. Undefined until the snapshot is accepted. */
  #seal: ShareCounts | undefined;
  #percent = 0;
  #stopped: Stopped | undefined;

  constructor(env: Env, isDryRun: boolean, texts: JobTexts = TEXT) {
    this.#texts = texts;
    this.id = uuid(env.entropy);
    this.isDryRun = isDryRun;
    this.log = env.log.named(isDryRun ? 'restore.dry-run' : 'restore');
    this.#env = env;
  }

  // Methods for requests.

  hasBegun(): boolean {
    return this.#seal !== undefined;
  }

  status(): ConversionStatus {
    const state = this.#state;
    if (state.kind === 'failed') return state.status;
    const keys = state.kind === 'awaiting-keys' ? state.keys.wanted() : undefined;
    if (keys !== undefined) return { ...this.#statusIn('awaiting-keys', this.#texts.awaiting(keys)), keys };
    if (state.kind === 'completed') return this.completion();
    if (state.kind === 'installing') return this.#statusIn('installing', this.#texts.installing);
    return this.#statusIn('converting', this.#texts.converting(this.#percent));
  }

  /** Returns the status as it is stored for the other nodes to report. It names no paths, because they show it without a token. */
  marker(): RestoreMarker {
    if (this.#state.kind === 'failed') return this.#state.notice;
    const { id, state, message, percent, keys } = this.status();
    const { shares = 0, threshold = 0, progress = 0 } = { ...this.#seal, ...keys };
    const numbers = { shares, threshold, progress };
    const text = keys === undefined ? message : this.#texts.awaiting({ kind: keys.kind, ...numbers });
    return { id, state, message: text, percent, time: this.#env.clock.now(), keys: numbers };
  }

  /**
   * Waits until the snapshot is accepted, and then, unless key shares are needed, up to WAIT_MS_MAX for the end. Returns the
   * status, or throws the failure.
   */
  async started(): Promise<ConversionStatus> {
    await Promise.race([this.#begun.promise, this.#ended.promise]);
    await this.#awaitEnd();
    return this.status();
  }

  /** Submits a key share. Only the caller who completes a quorum learns of paths: in the returned warnings, or in the Refusal. */
  async submit(share: Bytes | 'reset'): Promise<readonly string[]> {
    if (share !== 'reset') checkShareLength(share, 'invalid key: ');
    if (!(await this.#submissions.run(() => this.#count(share)))) return [];
    await this.#awaitEnd();
    const { keys, message } = this.status();
    return keys === undefined ? this.warnings : [message];
  }

  async cancel(): Promise<void> {
    if (this.#state.kind === 'installing') throw badRequest(TEXT.tooLate);
    await this.#stop(TEXT.cancelled);
  }

  /** Stops the job because this node is no longer active. */
  abandon(): Promise<void> {
    return this.#stop(TEXT.abandoned);
  }

  // Methods for the task.

  get signal(): Signal {
    return this.#scope.signal;
  }

  isAbandoned(): boolean {
    return this.#stopped?.message === TEXT.abandoned;
  }

  /** Runs the job's task, and records its outcome. `task` must have cleaned up when it settles. */
  async run(task: () => Promise<void>): Promise<void> {
    try {
      await task();
      this.#state = { kind: 'completed' };
    } catch (error) {
      this.#state = { kind: 'failed', ...this.failureOf(error) };
    }
    this.log.write(this.#state.kind === 'failed' ? 'warn' : 'info', this.status().message);
    this.#ended.resolve();
  }

  /**
   * Collects key shares, and resolves when `keys` has opened the snapshot and its sealed namespaces. `begin` runs before any
   * share counts, and `changed` after each.
   */
  async collect(
    seal: ShareCounts,
    keys: KeyCollector,
    { begin, changed }: { begin(): Promise<void>; changed(): Promise<void> },
  ): Promise<void> {
    this.#throwIfStopped();
    const opened = Promise.withResolvers<void>();
    const waiting = createScope(this.signal);
    this.#seal = { shares: seal.shares, threshold: seal.threshold };
    this.#state = { kind: 'awaiting-keys', keys, opened, changed };
    try {
      await this.#submissions.run(begin);
      this.log.write('info', this.status().message);
      this.#begun.resolve();
      if (keys.wanted() === undefined) return;
      waiting.run(async (signal) => keys.opensByItself?.(signal).then(opened.resolve), opened.reject);
      await withDeadline(this.#env.timers, KEYS_MS_MAX, TEXT.expired, () =>
        orAborted(opened.promise, this.signal),
      );
    } finally {
      await waiting.end();
      // No submission may use the keys after the task has wiped them.
      await this.#submissions.run(async () => {
        this.#state = { kind: 'converting' };
      });
    }
  }

  /** Records the progress, in percent. */
  advance(percent: number): void {
    const before = this.#percent;
    this.#percent = Math.max(before, Math.floor(percent));
    if (Math.floor(this.#percent / LOGGED_PERCENT) > Math.floor(before / LOGGED_PERCENT))
      this.log.write('info', this.#texts.converting(this.#percent));
  }

  /** Marks the start of the installation, after which the job cannot be stopped. */
  install(): void {
    this.#throwIfStopped();
    this.#percent = 100;
    this.#state = { kind: 'installing' };
  }

  /** Returns the status that the job has after a success. */
  completion(): ConversionStatus {
    const tried = this.report?.blockers.length ? TEXT.dryRunBlocked : TEXT.dryRunDone;
    return { ...this.#statusIn('completed', this.isDryRun ? tried : this.#texts.restored), percent: 100 };
  }

  /** Describes a failure three times: as a status, as a public notice without paths, and as the refusal for a waiting request. */
  failureOf(thrown: unknown): Failure {
    const error = this.#stopped ?? thrown;
    const text =
      error instanceof Uncertain ? TEXT.uncertain : this.isDryRun ? TEXT.dryRunFailed : TEXT.failed;
    const message = text(messageOf(error).replace(/\.$/, ''));
    const isPublic = error instanceof Stopped || error instanceof NoFreeSpace;
    const code = error instanceof Refusal ? error.status : error instanceof Stopped ? 400 : 500;
    // One error, because Vault's CLI prints several without a break between them.
    const listed = [message, ...(this.report ? blockerLines(this.report) : [])].join('\n* ');
    return {
      status: this.#statusIn('failed', message),
      notice: { ...this.marker(), state: 'failed', message: isPublic ? message : text(TEXT.hiddenCause) },
      // Clients repeat a request after a 5xx, and would show the response to the repetition.
      refusal: new Refusal(this.hasBegun() ? 400 : code, listed),
    };
  }

  /** Whether the share has completed a quorum. */
  async #count(share: Bytes | 'reset'): Promise<boolean> {
    const state = this.#state;
    const wanted = state.kind === 'awaiting-keys' ? state.keys.wanted() : undefined;
    if (state.kind !== 'awaiting-keys' || wanted === undefined || this.signal.aborted) return false;
    const { keys, opened, changed } = state;
    if (share !== 'reset') keys.admit?.(share);
    let result: Awaited<ReturnType<KeyCollector['submit']>> = 'counted';
    try {
      if (share === 'reset') keys.reset();
      else result = await keys.submit(share, wanted);
    } catch (error) {
      // The keys are right, and the snapshot is not.
      this.#state = { kind: 'converting' };
      opened.reject(error);
      return true;
    }
    if (keys.wanted() === undefined) opened.resolve();
    else await changed();
    if (result === 'opened') this.log.write('info', this.status().message);
    if (result !== 'wrong') return result === 'opened';
    this.log.write('warn', 'at least one of the submitted key shares is wrong');
    throw badRequest(this.#texts.wrongKeys(wanted));
  }

  async #awaitEnd(): Promise<void> {
    if (this.status().state === 'awaiting-keys') return;
    const wait = createScope();
    await Promise.race([this.#ended.promise, this.#env.timers.sleep(WAIT_MS_MAX, wait.signal)]);
    await wait.end();
    if (this.#state.kind === 'failed') throw this.#state.refusal;
  }

  /** Stops the job. An upload ends at its next chunk, so nothing waits for a slow client. */
  async #stop(cause: string): Promise<void> {
    this.#stopped ??= new Stopped(cause);
    void this.#scope.end();
    if (this.hasBegun()) await this.#ended.promise;
  }

  #throwIfStopped(): void {
    if (this.#stopped !== undefined) throw this.#stopped;
  }

  #statusIn(state: ConversionState, message: string): ConversionStatus {
    const { id, isDryRun, report } = this;
    return { id, dry_run: isDryRun, state, message, percent: this.#percent, ...(report && { report }) };
  }
}
