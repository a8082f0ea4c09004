/** A simulated process. Its events are deferred while it is paused, and dropped once it is dead. */
import type { Clock, Signal, Timers } from '@holdfast/core/base/env';
import type { Event, Scheduler } from './scheduler.ts';

export class Process {
  readonly name: string;
  readonly scheduler: Scheduler;
  alive = true;
  paused = false;
  #waiting: (() => void)[] = [];

  constructor(name: string, scheduler: Scheduler) {
    this.name = name;
    this.scheduler = scheduler;
  }

  /** Runs `run` inside of this process in `ms`. */
  after(ms: number, run: () => void): Event {
    return this.scheduler.after(ms, () => this.deliver(run));
  }

  /** Runs `run` now, or when the process resumes. */
  deliver(run: () => void): void {
    if (!this.alive) return;
    if (this.paused) this.#waiting.push(run);
    else run();
  }

  /** Pauses the process, as with SIGSTOP or a busy hypervisor. */
  pause(): void {
    this.paused = true;
  }

  /** Resumes the process and delivers the deferred events in order, each with its consequences. */
  resume(): void {
    this.paused = false;
    const waiting = this.#waiting;
    this.#waiting = [];
    // Space them slightly: events with equal times are shuffled, but those of one connection must stay in order.
    waiting.forEach((run, i) => {
      this.scheduler.after(i * 1e-6, () => this.deliver(run));
    });
  }

  /** Kills the process, as with kill -9. None of its code runs again. */
  kill(): void {
    this.alive = false;
    this.#waiting = [];
  }
}

/** 2024-01-01T00:00:00Z, when every world begins. */
const BEGIN_MS = 1_704_067_200_000;
/** Keeps a timer from firing a rounding error before its deadline. */
const ROUNDING_MS = 1e-6;

/** The clocks of one machine: they outlive its processes. */
export class MachineClock {
  readonly #scheduler: Scheduler;
  /** The offset of the machine's clock from the true time, in ms. */
  offset: number;
  #frozenAt: number | undefined;
  #rate = 1;
  /** The true time, and this machine's, when the rate last changed. */
  #since = { trueMs: 0, ownMs: 0 };

  constructor(scheduler: Scheduler, offset: number) {
    this.#scheduler = scheduler;
    this.offset = offset;
  }

  now(): number {
    return Math.floor(this.#frozenAt ?? BEGIN_MS + this.elapsedMs() + this.offset);
  }

  /** The time since the world began, by this machine's oscillator. */
  elapsedMs(): number {
    return this.#since.ownMs + (this.#scheduler.now - this.#since.trueMs) * this.#rate;
  }

  /** How long it really takes until this machine has counted `ms`. */
  trueMs(ms: number): number {
    return this.#rate === 1 ? ms : ms / this.#rate + ROUNDING_MS;
  }

  /** From now on its wall clock, monotonic clock and new timers run `rate` times as fast as the true time. */
  drift(rate: number): void {
    this.#since = { trueMs: this.#scheduler.now, ownMs: this.elapsedMs() };
    this.#rate = rate;
  }

  jump(ms: number): void {
    this.offset += ms;
  }

  freeze(): void {
    this.#frozenAt = this.now();
  }

  thaw(): void {
    this.#frozenAt = undefined;
  }
}

/** Returns the clock and timers of a process on a machine with `clock`. */
export function timeOf(process: Process, clock: MachineClock): { clock: Clock; timers: Timers } {
  const { scheduler } = process;
  const sleep = (ms: number, signal?: Signal): Promise<void> =>
    new Promise((resolve, reject) => {
      if (signal?.aborted) {
        reject(signal.reason);
        return;
      }
      const abort = () => {
        scheduler.cancel(event);
        reject(signal?.reason);
      };
      const event = process.after(clock.trueMs(ms), () => {
        signal?.removeEventListener('abort', abort);
        if (signal?.aborted) reject(signal.reason);
        else resolve();
      });
      signal?.addEventListener('abort', abort, { once: true });
    });
  return {
    clock: { now: () => clock.now(), monotonic: () => 1000 + clock.elapsedMs() },
    timers: { sleep },
  };
}
