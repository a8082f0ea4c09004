/**
 * A node's interface to its request workers: threads that serve clients, and send their writes to the main thread to be
 * committed. `workers/pool.ts` implements it.
 */

import type { WorkerRequests } from '../kernel/bulkheads/in-flight.ts';
import type { ReadSource } from '../kernel/consistency/standby-read.ts';
import type { Core } from '../kernel/core.ts';
import type { RateLimits } from '../kernel/quotas/rate-limits.ts';
import type { Gate } from '../kernel/routing/gate.ts';
import type { ServingScope } from './serving-scope.ts';

/** The source of a standby node's reads. One call of `catchUp` may cover several `reads`. */
export type StandbySource = Pick<ReadSource, 'confirm'> & { catchUp(reads: number): Promise<void> };

/**
 * The main thread of a node that serves clients, as its request workers use it: an active node, or a standby node that serves
 * reads.
 */
export type WriterNode = {
  readonly core: Core;
  readonly gate: Gate;
  readonly rateLimits: RateLimits;
  readonly scope: ServingScope;
  /** Absent on an active node. */
  readonly standby?: StandbySource;
  /** How long the node may certainly serve from now on, ms. */
  servesForMs(): number;
};

export interface RequestWorkers extends WorkerRequests {
  /**
   * Lets the workers serve for `node` until it stops serving clients (`scope` ends). They pause while `gate` holds requests for a
   * seal or role change.
   */
  serve(node: WriterNode): void;
}
