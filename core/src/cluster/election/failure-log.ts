/** Logs once that a node has been failing to read its cluster's state for a while, and once that it has recovered. */
import type { Clock, Env, Log } from '../../base/env.ts';
import { NODE_ECHO_MS } from '../../base/limits.ts';
import type { DatabaseMonitor } from './database-monitor.ts';

export class FailureLog {
  readonly #clock: Clock;
  readonly #log: Log;
  readonly #database: DatabaseMonitor;
  #state:
    | { readonly kind: 'healthy' }
    | { readonly kind: 'failing'; readonly since: number }
    | { readonly kind: 'logged' } = { kind: 'healthy' };

  constructor(env: Env, database: DatabaseMonitor) {
    this.#clock = env.clock;
    this.#log = env.log.named('core');
    this.#database = database;
  }

  failed(error: unknown): void {
    const now = this.#clock.monotonic();
    if (this.#state.kind === 'healthy') this.#state = { kind: 'failing', since: now };
    if (this.#state.kind !== 'failing' || now - this.#state.since < NODE_ECHO_MS) return;
    // The monitor logs a database outage itself.
    if (this.#database.isFailing()) return;
    this.#state = { kind: 'logged' };
    this.#log.write('warn', 'failed to read the cluster state; retrying', { reason: String(error) });
  }

  succeeded(): void {
    if (this.#state.kind === 'logged') this.#log.write('info', 'the cluster state is readable again');
    this.#state = { kind: 'healthy' };
  }
}
