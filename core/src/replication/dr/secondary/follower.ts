/**
 * Keeps a secondary connected to its primary: dials, runs one `FollowerSession`, backs off and dials again. One loop does
 * all of it, so there is at most one connection, and no state waits for an event that nobody sends.
 */

import { messageOf } from '@holdfast/api/values';
import { AssertionError } from '../../../base/assert.ts';
import type { Signal } from '../../../base/env.ts';
import { RECONNECT_MS_MAX, RECONNECT_MS_MIN, RECONNECT_REFUSED_MS } from '../../../base/limits.ts';
import { createScope, orAborted, type Scope, ScopeEnded } from '../../../base/scope.ts';
import { Divergence } from '../../../storage/ledger/ledger.ts';
import type { EntrySource } from '../../sync/intact-copies.ts';
import { NotConverging } from '../../sync/run.ts';
import { dialPrimary, RefusedByPrimary } from '../protocol/dial.ts';
import { helloOf } from '../protocol/greeting.ts';
import { proven } from '../protocol/lineage-proof.ts';
import { Divergences } from './divergences.ts';
import type { FollowerContext, FollowerDeps } from './follower-context.ts';
import { FollowerSession } from './follower-session.ts';
import { KeyringReloader } from './keyring-reloader.ts';
import { StoredLink } from './stored-link.ts';
import type { SecondaryView } from './view.ts';

/** What the loop does after a connection has ended. */
type Next = 'reconnect' | 'reconnect-later' | 'halt';

export class Follower {
  readonly #context: FollowerContext;
  readonly #scope: Scope = createScope();
  #session: FollowerSession | undefined;

  constructor({ link, saveLink, ...deps }: FollowerDeps) {
    this.#context = {
      ...deps,
      log: deps.env.log.named('replication'),
      link: new StoredLink(link, saveLink),
      keyring: new KeyringReloader(deps.env, deps.barrier, link.packageKey),
      divergences: new Divergences(),
    };
  }

  start(): void {
    const { env, barrier } = this.#context;
    const unwatch = barrier.ledger.onChange((_, { index }) =>
      env.metrics.gauge('vault.replication.fsm.last_remote_wal', index),
    );
    this.#scope.signal.addEventListener('abort', unwatch, { once: true });
    this.#scope.run(
      (signal) => this.#loop(signal),
      (error) => this.#halt(error),
    );
  }

  /** The primary, while it is connected. */
  entries(): EntrySource | undefined {
    return this.#session?.primary;
  }

  async stop(): Promise<void> {
    this.#context.keyring.close();
    await this.#scope.end();
    this.#context.tracker.shutdown();
  }

  async #loop(signal: Signal): Promise<void> {
    const { env } = this.#context;
    for (let waitMs = RECONNECT_MS_MIN; !signal.aborted; waitMs = Math.min(2 * waitMs, RECONNECT_MS_MAX)) {
      const started = env.clock.monotonic();
      const next = await this.#connect(signal).then(
        () => this.#closed(),
        (error: unknown) => this.#failed(error),
      );
      if (next === 'halt') return;
      // A connection that lasted resets the backoff.
      if (env.clock.monotonic() - started > RECONNECT_MS_MAX) waitMs = RECONNECT_MS_MIN;
      await env.timers.sleep(next === 'reconnect-later' ? RECONNECT_REFUSED_MS : waitMs, signal);
    }
  }

  /** Resolves when the primary closes the connection. */
  async #connect(signal: Signal): Promise<void> {
    const { env, barrier, network, identity, link, tracker } = this.#context;
    tracker.connecting();
    await orAborted(this.#applyInbox(), signal);
    const hello = proven(barrier, helloOf(env, identity, link.current.secondaryId, 'follow', barrier.ledger));
    const helloMonotonic = env.clock.monotonic();
    const dialled = await dialPrimary(env, network, link.current, hello, signal);
    this.#session = new FollowerSession(this.#context, dialled, signal);
    await this.#session.run(helloMonotonic).finally(() => {
      this.#session = undefined;
    });
  }

  /** The hello names the head, which must cover every record that was acknowledged: it may have to fence the primary (R8). */
  async #applyInbox(): Promise<void> {
    const { inbox } = this.#context.barrier.ledger;
    await inbox?.drain();
    inbox?.throwDivergence();
  }

  #closed(): Next {
    this.#context.tracker.disconnected(undefined);
    return 'reconnect';
  }

  #failed(error: unknown): Next {
    if (error instanceof ScopeEnded) throw error;
    if (error instanceof NotConverging) return this.#halt(error);
    if (error instanceof Divergence) return this.#diverged(error);
    const { log, tracker, succeeded } = this.#context;
    const repeated = tracker.snapshot().error === messageOf(error);
    const level = repeated ? 'debug' : error instanceof AssertionError ? 'error' : 'warn';
    log.write(level, 'not connected to the primary', { error: String(error) });
    const refusal = error instanceof RefusedByPrimary ? error : undefined;
    tracker.disconnected(error, refusedAs(refusal));
    if (refusal?.successor !== undefined) succeeded(refusal.successor);
    return refusal === undefined ? 'reconnect' : 'reconnect-later';
  }

  #diverged(error: Divergence): Next {
    const { env, log, tracker, divergences } = this.#context;
    divergences.add(env.clock.monotonic());
    if (divergences.tooMany) return this.#halt(error);
    log.write('error', 'this secondary has diverged from the primary; starting a Merkle sync', {
      error: error.message,
    });
    tracker.disconnected(error);
    return 'reconnect';
  }

  #halt(error: unknown): Next {
    this.#context.log.write('error', 'replication from the primary has stopped', { error: messageOf(error) });
    this.#context.tracker.halted(error);
    return 'halt';
  }
}

/** A fenced primary serves nobody. */
function refusedAs(refusal: RefusedByPrimary | undefined): SecondaryView['refused'] {
  if (refusal === undefined || refusal.code === 'fenced') return undefined;
  return refusal.code === 'busy' ? 'busy' : 'rejected';
}
