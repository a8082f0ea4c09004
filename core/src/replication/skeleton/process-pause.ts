/**
 * Detects a process pause: the process was stopped, or its machine was suspended or migrated. Another cluster may have been
 * promoted meanwhile, so a primary must check for a newer epoch before it serves again (invariant R8).
 */
import type { Clock } from '../../base/env.ts';
import { PROCESS_PAUSE_MS } from '../../base/limits.ts';

export class PauseDetector {
  readonly #clock: Clock;
  #monotonic: number;
  #wall: number;
  #paused = false;

  constructor(clock: Clock) {
    this.#clock = clock;
    this.#monotonic = clock.monotonic();
    this.#wall = clock.now();
  }

  /** Whether a pause has occurred since the last call. */
  detected(): boolean {
    this.sample();
    const paused = this.#paused;
    this.#paused = false;
    return paused;
  }

  /** Call it with every heartbeat: more than PROCESS_PAUSE_MS between two samples are a pause. */
  sample(): void {
    const monotonic = this.#clock.monotonic();
    const wall = this.#clock.now();
    // A monotonic clock may stop with its machine, and a wall clock may be set. A gap in either counts.
    const elapsedMs = Math.max(monotonic - this.#monotonic, wall - this.#wall);
    this.#monotonic = monotonic;
    this.#wall = wall;
    this.#paused ||= elapsedMs > PROCESS_PAUSE_MS;
  }
}
