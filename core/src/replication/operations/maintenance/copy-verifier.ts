/**
 * Verifies the data of a file copy in the background, in whatever role the cluster has by then. Damage starts a Merkle
 * check, after which a secondary repairs itself, and is verified again.
 */
import { messageOf } from '@holdfast/api/values';
import type { Signal } from '../../../base/env.ts';
import { orAborted } from '../../../base/scope.ts';
import type { CheckStep } from '../../../ledger/ledger.ts';
import type { Dr } from '../../dr/dr.ts';
import { lastCheck } from '../../dr/facts/last-check.ts';
import { WARNING } from '../../dr/texts.ts';
import { Tasks } from '../tasks.ts';
import type { MerkleChecker } from './merkle-check.ts';

/** After working this long it sleeps as long, so it takes at most half of the main thread. */
const WORK_MS = 20;
/** With more entries than this it sleeps first, so that the secondary connects and catches up before. */
const SMALL_ENTRIES_MAX = 2000;
const FIRST_SLEEP_MS = 500;
const SYNC_POLL_MS = 1000;
const RETRY_MS = 10_000;
/** Then only the daily check, a requested one, or the next start of a role tries again. */
const ATTEMPTS_MAX = 3;

export class CopyVerifier {
  readonly #dr: Dr;
  readonly #merkle: MerkleChecker;
  readonly #tasks: Tasks;
  #isRunning = false;

  constructor(dr: Dr, merkle: MerkleChecker) {
    this.#dr = dr;
    this.#merkle = merkle;
    this.#tasks = new Tasks(dr.deps.env);
  }

  start(sealed: Signal): void {
    this.#tasks.start(sealed);
  }

  stop(): Promise<void> {
    return this.#tasks.stop();
  }

  roleStarting(): void {
    if (this.#isRunning || this.#dr.copy.progress() === undefined) return;
    this.#tasks.once({
      failure: ['error', 'stopped verifying the copied data'],
      run: (signal) => {
        this.#isRunning = true;
        return this.#run(signal).finally(() => {
          this.#isRunning = false;
        });
      },
    });
  }

  async #run(signal: Signal): Promise<void> {
    const { deps, log, state, copy } = this.#dr;
    const { timers } = deps.env;
    for (let attempt = 1; attempt <= ATTEMPTS_MAX; attempt++) {
      while (state.role() === 'syncing' || state.role() === 'bootstrapping')
        await timers.sleep(SYNC_POLL_MS, signal);
      if (copy.progress() === undefined) return;
      // A repair begins by indexing the data as it is. Where no sync has followed, a scan would pass over the damage.
      if (state.role() !== 'secondary' && (await deps.barrier.read(lastCheck))?.corrupted) return;
      try {
        // A repair waits for the command lock, which sealing holds while it waits for this task.
        if ((await orAborted(this.#verify(signal), signal)) === 'ended') return;
      } catch (error) {
        if (signal.aborted) throw signal.reason;
        log.write('error', 'could not verify the copied data', { attempt, error: messageOf(error) });
        if (attempt === ATTEMPTS_MAX) await this.#merkle.record(true);
        else await timers.sleep(RETRY_MS, signal);
      }
    }
  }

  async #verify(signal: Signal): Promise<'ended' | 'repairing'> {
    const { deps, log } = this.#dr;
    const { clock } = deps.env;
    const started = clock.monotonic();
    if (!(await deps.barrier.ledger.isIntact(this.#throttle(signal)))) {
      log.write('error', 'the copied data differs from its Merkle index; starting a merkle check');
      const { warnings } = await this.#merkle.check();
      return warnings?.includes(WARNING.selfRepair) ? 'repairing' : 'ended';
    }
    await this.#merkle.record(false);
    log.write('info', 'verified the copied data', { ms: Math.round(clock.monotonic() - started) });
    return 'ended';
  }

  /** It also ends the scan when the node is sealed. */
  #throttle(signal: Signal): CheckStep {
    const { clock, timers } = this.#dr.deps.env;
    let woken: number | undefined;
    return async (checked, total) => {
      this.#dr.copy.report({ checked, total });
      if (woken !== undefined && clock.monotonic() - woken < WORK_MS) return;
      if (woken !== undefined) await timers.sleep(WORK_MS, signal);
      else if (total > SMALL_ENTRIES_MAX) await timers.sleep(FIRST_SLEEP_MS, signal);
      woken = clock.monotonic();
    };
  }
}
