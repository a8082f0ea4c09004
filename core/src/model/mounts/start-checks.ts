/**
 * Whether this node can start a registered plugin. A trial starts its process, and kills it after the handshake and one health
 * check. The plugin is never set up, so it gets no storage and no configuration with which to call an external system.
 */
import { messageOf } from '@holdfast/api/values';
import type { Env } from '../../base/env.ts';
import type { BinaryProblem, Plugins } from '../../base/plugins.ts';
import { createScope, withDeadline } from '../../base/scope.ts';
import { SingleFlight } from '../../base/single-flight.ts';
import { type CatalogEntry, startPlugin } from './external-plugins.ts';

export type StartProblem = BinaryProblem | { readonly kind: 'no-start'; readonly message: string };

type Trial = { readonly problem: StartProblem | undefined; readonly at: number };

const PING_MS_MAX = 5000;
/** How long a successful trial is trusted. A library or a file beside the binary can disappear while its hash stays the same. */
const SUCCESS_MS = 3_600_000;
const FAILURE_MS = 60_000;
/** How long `verify` reuses a failed trial. It is short, so that an operator who has repaired the cause need not wait. */
const FRESH_FAILURE_MS = 3000;
const TRIALS_MAX = 4096;

export class StartChecks {
  readonly #env: Pick<Env, 'clock' | 'timers'>;
  readonly #plugins: Plugins;
  readonly #trials = new Map<string, Trial>();
  readonly #flights = new SingleFlight<StartProblem | undefined>();

  constructor(env: Pick<Env, 'clock' | 'timers'>, plugins: Plugins) {
    this.#env = env;
    this.#plugins = plugins;
  }

  /** Returns why the plugin cannot start, if so. Waits for a new trial, unless the last one is recent. */
  verify(entry: CatalogEntry): Promise<StartProblem | undefined> {
    return this.#withFile(entry, (last) =>
      this.#isRecent(last, FRESH_FAILURE_MS) ? last.problem : this.#try(entry),
    );
  }

  /** Returns the problem that the last trial found. Waits only for the first trial; later ones run in the background. */
  known(entry: CatalogEntry): Promise<StartProblem | undefined> {
    return this.#withFile(entry, (last) => {
      if (last === undefined) return this.#try(entry);
      const { problem } = last;
      if (!this.#isRecent(last, FAILURE_MS)) void this.#try(entry);
      return problem;
    });
  }

  /** Repeats the trials of these entries. */
  async repeat(entries: readonly CatalogEntry[]): Promise<void> {
    for (const entry of entries) await this.#withFile(entry, () => this.#try(entry));
  }

  async #withFile(
    entry: CatalogEntry,
    start: (last: Trial | undefined) => StartProblem | undefined | Promise<StartProblem | undefined>,
  ): Promise<StartProblem | undefined> {
    const problem = await this.#plugins.check(entry);
    if (problem === undefined) return start(this.#trials.get(keyOf(entry)));
    this.#trials.delete(keyOf(entry));
    return problem;
  }

  #isRecent(trial: Trial | undefined, failureMs: number): trial is Trial {
    return (
      trial !== undefined && this.#env.clock.monotonic() - trial.at < (trial.problem ? failureMs : SUCCESS_MS)
    );
  }

  /** Runs a trial and caches its result. Never rejects. */
  #try(entry: CatalogEntry): Promise<StartProblem | undefined> {
    return this.#flights.share(keyOf(entry), async () => {
      const problem = await this.#start(entry).then(
        () => undefined,
        (failure: unknown) =>
          ({
            kind: 'no-start',
            message: `"${entry.command}" does not start: ${messageOf(failure)}`,
          }) as const,
      );
      if (this.#trials.size >= TRIALS_MAX) this.#trials.clear();
      this.#trials.set(keyOf(entry), { problem, at: this.#env.clock.monotonic() });
      return problem;
    });
  }

  async #start(entry: CatalogEntry): Promise<void> {
    const { signal } = createScope();
    const started = await startPlugin(this.#plugins, entry, signal);
    const late = 'it did not answer a health check';
    await withDeadline(this.#env.timers, PING_MS_MAX, late, (ping) => started.ping(ping)).finally(() =>
      started.kill(),
    );
  }
}

function keyOf({ kind, command, sha256, args, env }: CatalogEntry): string {
  return JSON.stringify([kind === 'database', command, sha256, args, env]);
}
