/** Notices an audit device that hangs: calls to it wait, and none succeeds. A slow or overloaded one still completes some. */
import type { Env } from '../../base/env.ts';
import { wakesOnTime } from '../../base/pause-detection.ts';
import { Fault } from '../../base/refusal.ts';
import { createScope, type Scope } from '../../base/scope.ts';

const CHECK_MS = 1000;
/** Checks without progress after which a device counts as hung. A node is unfit only when the hang has lasted as long again. */
const STALLED_CHECKS_MAX = 3;
/** Maximum characters queued for a hanging device after their requests have ended. */
const UNAWAITED_MAX = 16 * 1024 * 1024;

export class Hung extends Fault {
  constructor() {
    super('the audit device does not respond');
  }
}

/**
 * A waiting call. Its fields are cleared when it ends, or the set's old hash tables would keep its request in memory: see
 * `base/pending-calls.ts`.
 */
type Call = { reject: ((error: unknown) => void) | undefined; mayGiveUp: (() => boolean) | undefined };

export class HangWatch {
  readonly #env: Pick<Env, 'clock' | 'timers'>;
  /** The calls whose callers are still waiting. */
  readonly #calls = new Set<Call>();
  #pending = 0;
  #stalledChecks = 0;
  #unawaited = 0;
  #checking: Scope | undefined;

  constructor(env: Pick<Env, 'clock' | 'timers'>) {
    this.#env = env;
  }

  get isHung(): boolean {
    return this.#stalledChecks >= STALLED_CHECKS_MAX;
  }

  /** Waits for `work`. Rejects with `Hung` once the device hangs and `mayGiveUp` returns true; the work itself continues. */
  wait<T>(work: Promise<T>, mayGiveUp: () => boolean = () => true): Promise<T> {
    return new Promise((resolve, reject) => {
      const call = { reject, mayGiveUp };
      this.#pending += 1;
      work.then(
        (value) => {
          this.#ended(call, true);
          resolve(value);
        },
        (error: unknown) => {
          this.#ended(call, false);
          reject(error);
        },
      );
      if (this.isHung && mayGiveUp()) return reject(new Hung());
      this.#calls.add(call);
      if (this.#checking === undefined) this.#check().catch(() => undefined);
    });
  }

  /** Counts a line of `length` characters that no caller will wait for, and returns whether it may still be queued. */
  reserve(length: number): boolean {
    this.#unawaited += length;
    return this.#unawaited <= UNAWAITED_MAX;
  }

  /** Drops the timer, unless a call is waiting. */
  release(): void {
    if (this.#calls.size > 0) return;
    void this.#checking?.end();
    this.#checking = undefined;
  }

  #ended(call: Call, hasSucceeded: boolean): void {
    this.#calls.delete(call);
    call.reject = call.mayGiveUp = undefined;
    this.#pending -= 1;
    // The interval that is running does not count. A full queue refuses lines at once, which is no progress.
    if (hasSucceeded || this.#pending === 0) {
      this.#stalledChecks = -1;
      this.#unawaited = 0;
    }
  }

  async #check(): Promise<void> {
    const scope = createScope();
    this.#checking = scope;
    this.#stalledChecks = Math.max(this.#stalledChecks, 0);
    while (!scope.signal.aborted) {
      if ((await wakesOnTime(this.#env, CHECK_MS, scope.signal)) && this.#pending > 0)
        this.#stalledChecks += 1;
      if (this.isHung) this.#giveUp();
      this.release();
    }
  }

  #giveUp(): void {
    for (const call of this.#calls) {
      if (!call.mayGiveUp?.()) continue;
      this.#calls.delete(call);
      call.reject?.(new Hung());
    }
  }
}
