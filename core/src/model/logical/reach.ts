/**
 * Handlers that ask something beyond this cluster, or work for long, do it between two transactions:
 *
 *   ask     reads what it needs, in a transaction that stores nothing
 *   reach   runs once, outside of every transaction; neither a seal nor a change of role waits for it
 *   handle  answers in a transaction with what was found, and may run again after a conflict
 *
 * The caller is authorised before `ask` and again before `handle`. What `handle` decides on may have changed since `ask`
 * read it, so a finding says what it was found for.
 *
 * A handler that seldom needs all this has `atOnce` too: it is tried first, in the one transaction of other handlers.
 */

import type { Endpoint } from '@holdfast/api';
import type { Env, Signal } from '../../base/env.ts';
import type { Outside } from '../../base/outside.ts';
import { Refusal } from '../../base/refusal.ts';
import type { ReadTx, Tx } from '../../storage/barrier/store.ts';
import { isWritable } from '../mounts/layout.ts';
import type { Context, EpochStart } from './context.ts';
import type { MountInstance } from './instance.ts';
import type { Json, Response } from './request.ts';

export type World = {
  readonly instance: MountInstance;
  readonly env: Env;
  readonly outside: Outside;
  /** Aborted at the deadline, and when this node leaves its role. */
  readonly signal: Signal;
  /** Whose long work this is, for the queues that it waits in: the storage of the mount. */
  readonly turn: string;
  /** As in the context of a handler. */
  readonly epochs: () => readonly EpochStart[];
  /** Waits briefly. False while a failover could lose key material that is stored now. */
  readonly areKeysReplicated: () => Promise<boolean>;
  /** Reads the storage of the mount as it is now. */
  readonly read: <T>(work: (view: ReadTx) => Promise<T>) => Promise<T>;
  /** The same for all storage, as handlers have it in `tx`. Engines that people mount use `read`. */
  readonly readAll: <T>(work: (tx: ReadTx) => Promise<T>) => Promise<T>;
  /** A transaction of its own over the storage of the mount; it may run again, like every transaction. */
  readonly write: <T>(work: (view: Tx) => Promise<T>) => Promise<T>;
  readonly writeAll: <T>(work: (tx: Tx) => Promise<T>) => Promise<T>;
};

/**
 * Rejects with what `work` throws, with Refusal 504 at the deadline, and with Refusal 503 when this node leaves its
 * role, whether `work` heeds its signal or not.
 */
export type Reach = <T>(work: (world: World) => Promise<T>, options?: ReachOptions) => Promise<T>;

export type ReachOptions = {
  /**
   * Whether it has the server's own credentials; by default only in the root namespace. With `true` the work must use nothing
   * that a tenant has configured.
   */
  readonly asServer?: boolean;
  /** The work changes nothing outside, so it needs no write lease. */
  readonly onlyLooks?: boolean | undefined;
  /** The caller waits for the DR secondaries itself, so a write waits only for its key material. */
  readonly isCovered?: boolean;
  /** `max_request_duration` of the request's listener. Absent takes the server's default. */
  readonly requestMsMax?: number | undefined;
};

export type Reaching<E extends Endpoint, Question, Finding> = {
  readonly ask: (context: Context<E>) => Promise<Question>;
  readonly reach: (question: Question, world: World) => Promise<Finding>;
  readonly handle: (context: Context<E>, finding: Finding) => Promise<Response>;
  /**
   * Of handlers that make a secret in the world: what `revoke` of the engine has to know. A lease with it is stored before
   * `reach` runs, so that nothing is forgotten when this node dies, or another cluster is promoted, before the answer.
   */
  readonly makes?: (question: Question) => Json;
  /** It changes nothing in a database, so its statements need no write lease. */
  readonly onlyLooks?: true;
  /** The answer where nothing takes long, or undefined to go the long way. No finding is undefined then. */
  readonly atOnce?: (context: Context<E>) => Promise<Response | undefined>;
};

/** Whether this cluster may write the mount's shared data now. A performance secondary may write only its local paths. */
export function writesMount({ readAll, instance }: Pick<World, 'readAll' | 'instance'>): Promise<boolean> {
  return readAll((tx) => isWritable(tx, instance));
}

/** A refusal of `reach` that is sure of having left nothing in the world: the lease that was stored ahead goes. */
export class NothingMade extends Refusal {}

/** Ends the transaction of a handler that has to reach first: nothing of it is stored. */
export class ReachFirst extends Error {
  override readonly name = 'ReachFirst';
}

/** The steps that a handler takes before its transaction, as the kernel sees them. */
export type Ahead = {
  readonly ask: (context: Context) => Promise<unknown>;
  readonly reach: (question: unknown, world: World) => Promise<unknown>;
  readonly makes?: (question: unknown) => Json;
  readonly onlyLooks?: true;
  /** The handler may answer without the steps ahead, or throw ReachFirst. */
  readonly isSeldom: boolean;
};

/** A handler for `route` from its three parts. */
export function reaching<E extends Endpoint, Question, Finding>(
  parts: Reaching<E, Question, Finding>,
): ((context: Context<E>, finding?: unknown) => Promise<Response>) & { readonly ahead: Ahead } {
  // The kernel hands each part what the part before it returned.
  const { handle, atOnce, ...ahead } = parts;
  const handler = async (context: Context<E>, finding?: unknown): Promise<Response> => {
    if (atOnce === undefined || finding !== undefined) return handle(context, finding as Finding);
    const answer = await atOnce(context);
    if (answer === undefined) throw new ReachFirst();
    return answer;
  };
  return Object.assign(handler, {
    ahead: { ...ahead, isSeldom: atOnce !== undefined } as unknown as Ahead,
  });
}
