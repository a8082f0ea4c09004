/**
 * After a start or a process pause a primary waits a bounded time for its secondaries, as a DR primary does: one of them may
 * have been promoted meanwhile.
 */
import type { Env, Signal } from '../../../base/env.ts';
import { HEARTBEAT_MS } from '../../../base/limits.ts';
import { PauseDetector } from '../../skeleton/process-pause.ts';
import { StartupCheck } from '../../skeleton/startup-check.ts';

/** A ping that arrives sooner after a pause may have waited in a buffer, ms. */
const BUFFERED_MS = HEARTBEAT_MS / 4;

export class EpochCheck {
  readonly #env: Env;
  readonly #check: StartupCheck;
  readonly #pauses: PauseDetector;
  #resumed = Number.NEGATIVE_INFINITY;

  constructor(env: Env, signal: Signal) {
    this.#env = env;
    this.#check = new StartupCheck(env, signal);
    this.#pauses = new PauseDetector(env.clock);
  }

  /** Resolves when the secondaries `ids` have reported, or the time is up. */
  afterStart(ids: readonly string[]): Promise<void> {
    return this.#check.beginRound(ids, false);
  }

  /** What requests wait for; undefined when there was no pause. Call it at least once for each heartbeat. */
  pending(ids: () => readonly string[]): Promise<void> | undefined {
    if (this.#pauses.detected()) {
      this.#resumed = this.#env.clock.monotonic();
      this.#check.holdUntil(this.#check.beginRound(ids(), false));
    }
    return this.#check.pending();
  }

  /** The secondary `id` was admitted, or has sent a ping. */
  heard(id: string): void {
    if (this.#env.clock.monotonic() - this.#resumed >= BUFFERED_MS) this.#check.answered(id);
  }

  end(): void {
    this.#check.endRound();
  }
}
