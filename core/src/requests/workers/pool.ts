/**
 * The request worker threads of a process, as the writer (the main thread) sees them. The pool outlives the successive `Vault`
 * instances of the process.
 *
 * Invariant: while any worker may serve or hold keys, the pool counts as one long request at the node's request gate. So a seal,
 * a takeover and a role change wait for every worker.
 */
import type { Env } from '../../base/env.ts';
import { Mutex } from '../../base/mutex.ts';
import type { Json } from '../../model/logical/request.ts';
import type { RequestWorkers, WriterNode } from '../serving/request-workers.ts';
import type { WriterCalls } from './calls.ts';
import { ChangeRing, RING_UNITS } from './change-ring.ts';
import type { Port } from './port.ts';
import { hasConsistentData, Publisher, type SharedMemory } from './publisher.ts';
import { SharedState } from './shared-state.ts';
import { WorkerLink } from './worker-link.ts';
import { writerCalls } from './writer-calls.ts';

type Publishing = { readonly publisher: Publisher; readonly calls: WriterCalls };

type State =
  | { readonly kind: 'idle' }
  /** No worker has been attached yet, so commits cost nothing more. */
  | { readonly kind: 'ready'; readonly node: WriterNode }
  | ({ readonly kind: 'serving'; readonly node: WriterNode } & Publishing)
  /** The requests in flight are finishing. */
  | ({ readonly kind: 'releasing' } & Publishing);

export class WorkerPool implements RequestWorkers {
  readonly #env: Pick<Env, 'timers' | 'log'>;
  readonly #ringUnits: number;
  readonly #links = new Set<WorkerLink>();
  readonly #oneNode = new Mutex();
  #memory: SharedMemory | undefined;
  #state: State = { kind: 'idle' };

  constructor(env: Pick<Env, 'timers' | 'log'>, ringUnits: number = RING_UNITS) {
    this.#env = env;
    this.#ringUnits = ringUnits;
  }

  /**
   * Adds a worker. `terminate` is called for a worker that does not release its keys, and resolves when its thread has ended.
   * Call the returned function when the thread has ended, for whatever reason.
   */
  attach(port: Port, terminate: () => Promise<void>): () => void {
    this.#memory ??= { state: new SharedState(), ring: ChangeRing.create(this.#ringUnits) };
    const calls = () => ('calls' in this.#state ? this.#state.calls : undefined);
    const link = new WorkerLink({ env: this.#env, port, memory: this.#memory, terminate, calls });
    this.#links.add(link);
    this.#startPublishing();
    return () => {
      link.close();
      void link.idle().then(() => this.#links.delete(link));
    };
  }

  /** Whether workers could serve now, attached or not. */
  isServing(): boolean {
    if (!('node' in this.#state)) return false;
    const { core, standby } = this.#state.node;
    return hasConsistentData(core) && (standby === undefined || core.servesReads?.() === true);
  }

  /** Index of the last WAL entry of the node that is served, or 0. */
  headIndex(): number {
    return 'node' in this.#state ? this.#state.node.core.barrier.ledger.head().index : 0;
  }

  /** How many rows the workers have fetched from the embedded store since the last call. */
  takeFetches(): number {
    return [...this.#links].reduce((sum, link) => sum + link.takeFetches(), 0);
  }

  /** Lets the workers serve requests for `node`, until it leaves its role. */
  serve(node: WriterNode): void {
    this.#serveWhileOpen(node).catch((failure: unknown) => {
      this.#env.log.named('core').write('error', 'the request workers stopped after an error', {
        reason: String(failure),
      });
    });
  }

  /** Renews or withdraws the workers' time-limited permission to serve now, after a change that may affect it. */
  reviewGrant(): void {
    if (this.#state.kind === 'serving') this.#state.publisher.renew();
  }

  countInFlight(): number {
    let count = 0;
    for (const link of this.#links) count += link.countInFlight();
    return count;
  }

  async listInFlight(): Promise<Json> {
    return Object.assign({}, ...(await Promise.all([...this.#links].map((link) => link.listInFlight()))));
  }

  /** Serves until the role ends. The gate may close and reopen within one role, as when a switchover is aborted. */
  async #serveWhileOpen(node: WriterNode): Promise<void> {
    const { gate, scope } = node;
    while (!scope.signal.aborted) {
      const leave = await gate.enter();
      try {
        if (!scope.signal.aborted) await this.#oneNode.run(() => this.#serveUntilClosing(node));
      } finally {
        leave();
      }
    }
  }

  async #serveUntilClosing(node: WriterNode): Promise<void> {
    try {
      this.#state = { kind: 'ready', node };
      this.#startPublishing();
      await node.gate.closing();
    } finally {
      await this.#release();
    }
  }

  #startPublishing(): void {
    if (this.#state.kind !== 'ready' || this.#memory === undefined) return;
    const { node } = this.#state;
    const publisher = new Publisher(node, this.#memory);
    this.#state = { kind: 'serving', node, publisher, calls: writerCalls(node, publisher) };
  }

  async #release(): Promise<void> {
    const state = this.#state;
    if (state.kind === 'serving') {
      const { publisher, calls } = state;
      this.#state = { kind: 'releasing', publisher, calls };
      publisher.stopGranting();
      await Promise.allSettled([...this.#links].map((link) => link.release()));
      publisher.close();
    }
    this.#state = { kind: 'idle' };
  }
}
