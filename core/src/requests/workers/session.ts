/**
 * A period in which a request worker serves with one root key and one set of node settings. It loads mounts and settings as a
 * performance standby node does. A new session begins with empty caches, so one is also started when the worker has missed
 * changes in the shared ring buffer (it was lapped). The writer is the main thread, which commits, and serves every request that
 * a worker hands over.
 */
import { wipe } from '../../base/bytes.ts';
import type { Env } from '../../base/env.ts';
import type { Outside } from '../../base/outside.ts';
import { NeedsWriter, NotActive, needsWriter } from '../../base/refusal.ts';
import type { AuditBrokerDeps } from '../../model/audit/devices.ts';
import type { Backend } from '../../model/logical/backend.ts';
import { mayBeKeyMaterial } from '../../replication/dr/keys/material.ts';
import type { FileReader } from '../../storage/ledger/pages/shared-index.ts';
import type { HttpResult } from '../kernel/answer.ts';
import type { InFlightRequest } from '../kernel/bulkheads/in-flight.ts';
import type { ReadSource } from '../kernel/consistency/standby-read.ts';
import { type PipelineDeps, runPipeline, type Thread } from '../kernel/pipeline.ts';
import { RateLimits } from '../kernel/quotas/rate-limits.ts';
import { Gate } from '../kernel/routing/gate.ts';
import type { Router } from '../kernel/routing/path-router.ts';
import { handOver } from '../kernel/routing/reroute.ts';
import type { EdgeSettings } from '../serving/edge-settings.ts';
import { ServingScope } from '../serving/serving-scope.ts';
import type { ToWriter } from './calls.ts';
import type { SharedMemory } from './publisher.ts';
import { createWorkerCore, type WorkerCoreDeps, withWriterFallback } from './worker-core.ts';
import { WorkerLedger } from './worker-ledger.ts';

export type SessionDeps = SharedMemory & {
  readonly env: Env;
  readonly backends: readonly Backend[];
  readonly loadRegex?: AuditBrokerDeps['loadRegex'];
  readonly fileOf?: FileReader | undefined;
  readonly router: Router;
  readonly writer: ToWriter;
};

type Open = PipelineDeps & {
  readonly kind: 'open';
  readonly ledger: WorkerLedger;
  readonly scope: ServingScope;
};

type State = { readonly kind: 'opening' } | Open | { readonly kind: 'closed' };

type Deps = Pick<WorkerCoreDeps, 'env' | 'backends' | 'writer' | 'state' | 'isCurrent'>;

/** One catch-up call, shared by the reads (`cohort`) that are queued for the channel message with this number. */
type Call = { readonly message: number; readonly cohort: { reads: number }; readonly done: Promise<void> };

/**
 * Lets a request worker of a standby node catch up with the active node before a read. The main thread performs the catch-up, and
 * the worker sees the changed keys in shared memory.
 *
 * Invariant: a read joins only a call that has not been sent yet, so its catch-up begins after the read has arrived.
 */
class WorkerReadSource implements ReadSource {
  readonly #deps: Deps;
  readonly #edge: EdgeSettings;
  #last: Call | undefined;

  constructor(deps: Deps, edge: EdgeSettings) {
    this.#deps = deps;
    this.#edge = edge;
  }

  catchUp(): Promise<void> {
    const message = this.#deps.writer.nextMessage;
    if (this.#last?.message !== message) {
      const cohort = { reads: 0 };
      this.#last = { message, cohort, done: this.#catchUp(cohort) };
    }
    this.#last.cohort.reads += 1;
    return this.#last.done;
  }

  /**
   * Checks, before the response, that the DR secondaries have confirmed any key material among the keys in `read`, and that this
   * worker may still serve. Rejects otherwise.
   */
  async confirm(read: readonly string[]): Promise<void> {
    const { backends, writer } = this.#deps;
    const material = read.filter((key) => mayBeKeyMaterial(backends, key));
    if (material.length > 0) await writer.call('confirmRead', material);
    this.#assertServing();
  }

  async #catchUp(cohort: Call['cohort']): Promise<void> {
    await this.#deps.writer.call('catchUp', cohort);
    this.#assertServing();
    await this.#edge.current();
  }

  #assertServing(): void {
    const { env, state, isCurrent } = this.#deps;
    if (!isCurrent() || !state.isGranted(env.clock)) throw new NotActive();
  }
}

export class Session {
  readonly #deps: SessionDeps;
  readonly #number: number;
  readonly #gate = new Gate();
  readonly #opened: Promise<void>;
  #state: State = { kind: 'opening' };

  constructor(deps: SessionDeps) {
    this.#deps = deps;
    this.#number = deps.state.get('session');
    this.#opened = this.#open().then(
      (open) => {
        this.#state = open;
      },
      (failure: unknown) => this.#failed(failure),
    );
  }

  /** Whether a request that has arrived may join it. */
  isCurrent(): boolean {
    const state = this.#state;
    if (state.kind === 'closed' || this.#number !== this.#deps.state.get('session')) return false;
    if (state.kind === 'opening') return true;
    state.ledger.follow();
    return !state.ledger.isLapped;
  }

  /** Serves a request. Never rejects. */
  async serve(work: InFlightRequest): Promise<HttpResult> {
    const leave = await this.#gate.enter();
    try {
      if (this.#state.kind === 'opening') await this.#opened;
      const state = this.#state;
      return state.kind === 'open' && this.isCurrent()
        ? await runPipeline(state, work)
        : handOver(work.request);
    } finally {
      leave();
    }
  }

  /** Ends the instances of mounts that no longer exist. */
  async sweep(): Promise<void> {
    if (this.#state.kind === 'open') await this.#state.scope.mounts.sweep();
  }

  /** Waits for the requests, then drops the keys and the caches. */
  end(): Promise<void> {
    return this.#gate.exclusively(async () => {
      await this.#opened;
      const state = this.#state;
      this.#state = { kind: 'closed' };
      if (state.kind !== 'open') return;
      state.core.barrier.seal();
      state.core.memory.clear();
      await state.scope.end();
    });
  }

  async #open(): Promise<Open> {
    const deps = { ...this.#deps, isCurrent: () => this.isCurrent() };
    const facts = await deps.writer.call('open', this.#number);
    const ledger = new WorkerLedger(deps, facts);
    let scope: ServingScope | undefined;
    const core = createWorkerCore({ ...deps, facts, ledger, mounts: () => scope?.mounts ?? needsWriter() });
    const rateLimits = new RateLimits(core.env.clock);
    const rootKey = facts.rootKey.slice();
    try {
      await core.barrier.unseal(rootKey);
      scope = await ServingScope.start({
        core,
        rateLimits,
        caching: facts.node === 'active' || 'caught-up',
        epochs: core.epochs,
        outside: withWriterFallback<Outside>({}),
        mayWrite: () => false,
        reachStore: needsWriter,
      });
    } catch (failure) {
      core.barrier.seal();
      throw failure;
    } finally {
      wipe(rootKey);
    }
    ledger.onChange((keys) => scope.recheckMounts(keys));
    const source = facts.node === 'standby' ? new WorkerReadSource(deps, scope.edge) : undefined;
    const serving = { rateLimits, settings: () => scope.edge.current(), standbyReads: () => source };
    return { ...deps, kind: 'open', core, scope, ledger, serving, thread: threadOf(deps), help: needsWriter };
  }

  /** The writer serves the requests that waited, and the next request opens another session. */
  #failed(failure: unknown): void {
    const isUnexpected = this.isCurrent() && !(failure instanceof NeedsWriter);
    this.#state = { kind: 'closed' };
    if (!isUnexpected) return;
    this.#deps.env.log.named('core').write('warn', 'a request worker could not load its keys and settings', {
      reason: String(failure),
    });
  }
}

function threadOf({ env, state, writer }: SessionDeps): Thread {
  return {
    kind: 'worker',
    countRequest: (charges) => writer.call('countRequest', charges),
    indexHeader: () => writer.call('indexHeader'),
    confirmServing: (path, hasCommitted) =>
      state.isGranted(env.clock) ? undefined : writer.call('confirmServing', path, hasCommitted),
  };
}
