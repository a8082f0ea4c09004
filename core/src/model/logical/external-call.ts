/**
 * A handler that calls an external service, or runs for long, does so between two transactions:
 *
 *   prepare  reads what the call needs, in a transaction that stores nothing
 *   call     runs once, outside any transaction; neither a seal nor a role change waits for it
 *   handle   builds the response from the result in a transaction, and may run again after a conflict
 *
 * The caller is authorized before `prepare` and again before `handle`. The data may change in between, so a result must identify
 * the input for which it was computed.
 *
 * A handler that rarely needs the call also has `tryLocal`, which runs first, in a single transaction like any other handler.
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

/** The context for code outside a transaction: external services, and short transactions on the mount's storage. */
export type ExternalContext = {
  readonly instance: MountInstance;
  readonly env: Env;
  readonly outside: Outside;
  /** Aborted at the deadline, and when this node leaves its role. */
  readonly signal: Signal;
  /** The key by which fair queues schedule this work: the mount's storage prefix. */
  readonly queueKey: string;
  /** The start of each epoch, as in a handler's context. */
  readonly epochs: () => readonly EpochStart[];
  /** Waits briefly for replication. Returns false while a failover could lose the key material that is stored now. */
  readonly areKeysReplicated: () => Promise<boolean>;
  /** Throws Refusal 400 if a copy must not make this change. Call it before one that bypasses `outside`, such as a plugin's. */
  readonly refuseInCopy?: () => void;
  /** Reads the storage of the mount as it is now. */
  readonly read: <T>(work: (view: ReadTx) => Promise<T>) => Promise<T>;
  /** Reads all storage, like a handler's `tx`. Engines that users mount use `read`. */
  readonly readAll: <T>(work: (tx: ReadTx) => Promise<T>) => Promise<T>;
  /** Runs a new transaction on the mount's storage. Like every transaction, it may be retried. */
  readonly write: <T>(work: (view: Tx) => Promise<T>) => Promise<T>;
  readonly writeAll: <T>(work: (tx: Tx) => Promise<T>) => Promise<T>;
};

/**
 * Runs `work` outside any transaction. Rejects with what `work` throws, with Refusal 504 at the deadline, and with Refusal 503
 * when this node leaves its role, even if `work` ignores its signal.
 */
export type RunExternal = <T>(
  work: (external: ExternalContext) => Promise<T>,
  options?: ExternalOptions,
) => Promise<T>;

export type ExternalOptions = {
  /**
   * Whether the work may use the server's own credentials; by default only in the root namespace. With `true` the work must use
   * nothing that a tenant has configured.
   */
  readonly asServer?: boolean;
  /** The work only creates or extends a secret, so a copy may do it too. */
  readonly sparesOriginal?: boolean | undefined;
  /** The work only revokes a secret of this time. A copy may do that if it has issued the secret itself. */
  readonly issueTime?: number | undefined;
  /** The work changes nothing outside, so it needs no write lease. */
  readonly isReadOnly?: boolean | undefined;
  /**
   * Set if the caller itself waits for the DR secondaries afterwards, so that a write waits for them only if it stores key
   * material.
   */
  readonly isCovered?: boolean;
  /** `max_request_duration` of the request's listener. Absent takes the server's default. */
  readonly requestMsMax?: number | undefined;
};

/** The steps of a handler with an external call. */
export type ExternalCallHandler<E extends Endpoint, Input, Result> = {
  readonly prepare: (context: Context<E>) => Promise<Input>;
  readonly call: (input: Input, external: ExternalContext) => Promise<Result>;
  readonly handle: (context: Context<E>, result: Result) => Promise<Response>;
  /**
   * For a handler that creates an external secret: the data that the engine's `revoke` needs. A lease with this data is stored
   * before `call` runs, so the secret is revoked even if this node crashes, or another cluster is promoted, before the response.
   */
  readonly leaseData?: (input: Input) => Json;
  /** The call changes nothing in a database, so its statements need no write lease. */
  readonly isReadOnly?: true;
  /** Returns the response if no external call is needed, otherwise undefined. With it, `call` must never return undefined. */
  readonly tryLocal?: (context: Context<E>) => Promise<Response | undefined>;
};

/** Whether this cluster may write the mount's shared data now. A performance secondary may write only its local paths. */
export function writesMount({
  readAll,
  instance,
}: Pick<ExternalContext, 'readAll' | 'instance'>): Promise<boolean> {
  return readAll((tx) => isWritable(tx, instance));
}

/** A refusal from `call` that guarantees that no external secret was created, so the lease that was stored beforehand is deleted. */
export class NothingCreated extends Refusal {}

/** Aborts the transaction of a handler that needs its external call after all. Nothing is stored. */
export class ExternalCallNeeded extends Error {
  override readonly name = 'ReachFirst';
}

/** The steps that a handler takes before its transaction, as the kernel sees them. */
export type ExternalSteps = {
  readonly prepare: (context: Context) => Promise<unknown>;
  readonly call: (input: unknown, external: ExternalContext) => Promise<unknown>;
  readonly leaseData?: (input: unknown) => Json;
  readonly isReadOnly?: true;
  /** The handler may respond without these steps, or throw `ExternalCallNeeded`. */
  readonly hasLocalPath: boolean;
};

/** Builds a handler for `route` from its steps. */
export function withExternalCall<E extends Endpoint, Input, Result>(
  parts: ExternalCallHandler<E, Input, Result>,
): ((context: Context<E>, result?: unknown) => Promise<Response>) & {
  readonly externalSteps: ExternalSteps;
} {
  // The kernel passes each step the result of the step before it.
  const { handle, tryLocal, ...externalSteps } = parts;
  const handler = async (context: Context<E>, result?: unknown): Promise<Response> => {
    if (tryLocal === undefined || result !== undefined) return handle(context, result as Result);
    const response = await tryLocal(context);
    if (response === undefined) throw new ExternalCallNeeded();
    return response;
  };
  return Object.assign(handler, {
    externalSteps: {
      ...(externalSteps as unknown as Omit<ExternalSteps, 'hasLocalPath'>),
      hasLocalPath: tryLocal !== undefined,
    },
  });
}
