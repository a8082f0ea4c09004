/** The pause of a loop, which others may cut short. A ring while the loop works skips its next pause. */
import type { Signal, Timers } from '../../base/env.ts';
import { createScope, type Scope } from '../../base/scope.ts';

export class Alarm {
  readonly #timers: Timers;
  #hasRung = false;
  #pause: Scope | undefined;

  constructor(timers: Timers) {
    this.#timers = timers;
  }

  ring(): void {
    this.#hasRung = true;
    void this.#pause?.end();
  }

  /** Throws the reason of `signal` when that is aborted. */
  async sleep(ms: number, signal: Signal): Promise<void> {
    const pause = createScope(signal);
    this.#pause = pause;
    if (!this.#hasRung) await this.#timers.sleep(ms, pause.signal).catch(() => undefined);
    this.#hasRung = false;
    await pause.end();
    if (signal.aborted) throw signal.reason;
  }
}
