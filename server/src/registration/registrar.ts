/**
 * Keeps a service registry in sync with the state of this node. One call is in flight at a time and carries the whole state as of
 * then, so a retry never publishes an old state. No request waits for it.
 */
import { isDeepStrictEqual } from 'node:util';
import { messageOf } from '@holdfast/api/values';
import type { Env, Signal } from '@holdfast/core/base/env';
import { type Tracker, trackerOf } from '@holdfast/core/base/jobs';
import { Outage, retryDelayMs, withRetries } from '@holdfast/core/base/outage';
import { createScope } from '@holdfast/core/base/scope';
import { isTransientNetworkError } from '../outside/dial.ts';
import type { Registry, ServiceState } from './registry.ts';

/** How often the node's state is polled. Reading it takes microseconds, and polling needs no hook in each transition. */
const POLL_MS = 50;
/** The pause before a retry. With jitter, it is at most a second. */
const RETRY_MS = 660;
const WITHDRAW_RETRIES_MAX = 2;
/** The deadline for the withdrawal. Vault's Helm chart leaves 5 s between SIGTERM and SIGKILL. */
const WITHDRAW_MS_MAX = 2000;

type RegistrarEnv = Pick<Env, 'clock' | 'entropy' | 'timers' | 'log' | 'metrics' | 'jobs'>;

type Outcome =
  | { readonly kind: 'none' }
  | { readonly kind: 'published'; readonly state: ServiceState; readonly at: number }
  | { readonly kind: 'failed'; readonly reason: string; readonly retryAt: number };

export class Registrar {
  readonly #env: RegistrarEnv;
  readonly #state: () => ServiceState;
  readonly #loop = createScope();
  /**
   * The scope of calls to the registry. It outlasts the loop, because a call that was cancelled could still arrive after the
   * withdrawal.
   */
  readonly #calls = createScope();
  readonly #track: Tracker;
  #registry: Registry;
  #last: Outcome = { kind: 'none' };
  #next: Registry | undefined;

  constructor(env: RegistrarEnv, registry: Registry, state: () => ServiceState) {
    this.#env = env;
    this.#registry = registry;
    this.#state = state;
    this.#track = trackerOf(env, 'service registration', this.#loop.signal);
    this.#loop.run(
      async (signal) => {
        for (;;) {
          await this.#step();
          await env.timers.sleep(POLL_MS, signal);
        }
      },
      (error) => env.log.write('error', 'service registration has stopped', { error: messageOf(error) }),
    );
  }

  /** Continues with other settings. The old entry is withdrawn only if the new one does not replace it. */
  replace(registry: Registry): void {
    this.#next = registry;
  }

  /** Withdraws the entry. Never throws. */
  async stop(): Promise<void> {
    const calls = this.#calls;
    const end = () => calls.end();
    void this.#env.timers.sleep(WITHDRAW_MS_MAX, calls.signal).then(end, end);
    await this.#loop.end();
    await this.#withdraw(calls.signal);
    await end();
  }

  async #step(): Promise<void> {
    const { signal } = this.#calls;
    const next = this.#next;
    if (next !== undefined) {
      this.#next = undefined;
      if (next.entry !== this.#registry.entry) await this.#withdraw(signal);
      this.#registry = next;
      this.#last = { kind: 'none' };
    }
    const state = this.#state();
    const call = this.#dueCall(state);
    if (call === undefined) return;
    const { clock } = this.#env;
    const at = clock.monotonic();
    try {
      await this.#track(() => this.#registry[call](state, signal));
      this.#record({ kind: 'published', state, at });
    } catch (error) {
      this.#record({
        kind: 'failed',
        reason: messageOf(error),
        retryAt: at + retryDelayMs({ env: this.#env, signal }, 0, RETRY_MS),
      });
    }
  }

  #dueCall(state: ServiceState): 'publish' | 'refresh' | undefined {
    const last = this.#last;
    if (last.kind === 'none') return 'publish';
    const now = this.#env.clock.monotonic();
    if (last.kind === 'failed') return now >= last.retryAt ? 'publish' : undefined;
    if (!isDeepStrictEqual(state, last.state)) return 'publish';
    return now - last.at >= this.#registry.refreshMs ? 'refresh' : undefined;
  }

  /** Logs changes, not each retry. */
  #record(outcome: Outcome): void {
    const { log, metrics } = this.#env;
    const { entry } = this.#registry;
    const last = this.#last;
    this.#last = outcome;
    metrics.gauge('holdfast.service_registration.healthy', Number(outcome.kind === 'published'));
    if (outcome.kind !== 'failed') {
      if (last.kind !== 'published') log.write('info', 'registered', { entry });
    } else if (last.kind !== 'failed' || last.reason !== outcome.reason) {
      log.write('warn', 'could not register the state of this node; retrying', {
        entry,
        error: outcome.reason,
      });
    }
  }

  async #withdraw(signal: Signal): Promise<void> {
    const registry = this.#registry;
    const isTransient = (error: unknown) => error instanceof Outage || isTransientNetworkError(error);
    const withdraw = () => registry.withdraw(signal);
    await withRetries({ env: this.#env, signal }, WITHDRAW_RETRIES_MAX, isTransient, withdraw).catch(
      (error: unknown) => {
        this.#env.log.write('warn', 'could not deregister', {
          entry: registry.entry,
          error: messageOf(error),
        });
      },
    );
  }
}
