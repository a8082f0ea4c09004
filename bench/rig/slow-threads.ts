/** Emulates a host with many slow cores. slow-threads-preload.ts is the part that runs in the server. */
import { mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Run } from '../measurement.ts';
import type { ServerOptions } from './server.ts';

/** Each thread gets 1/SLOWDOWN of a core. */
export const SLOWDOWN = 16;

export class SlowThreads {
  readonly #folder: string;

  constructor(run: Run) {
    this.#folder = mkdtempSync(join(run.scratch, 'slow-threads-'));
  }

  /** The options for one server. It runs at full speed outside of `during`. */
  get options(): ServerOptions {
    return {
      nodeFlags: ['--require', join(import.meta.dirname, 'slow-threads-preload.ts')],
      env: { BENCH_SLOW_THREADS: JSON.stringify({ folder: this.#folder, slowdown: SLOWDOWN }) },
    };
  }

  /**
   * Runs `work` with the threads slowed down. Throws when fewer than `threads` were slowed: one at full speed would look like
   * perfect scaling.
   */
  async during<T>(threads: number, work: () => Promise<T>): Promise<T> {
    const on = join(this.#folder, 'on');
    writeFileSync(on, '');
    const result = await work().finally(() => rmSync(on));
    const slowed = readdirSync(this.#folder).length;
    if (slowed < threads) throw new Error(`only ${slowed} of ${threads} threads were slowed`);
    return result;
  }
}
