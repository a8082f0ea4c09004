/**
 * The interface to the hooks of the configuration file, which notify external systems of replication events. The server
 * implements a single attempt to run a hook, and the files beside this one decide when to run it.
 */
import type { HookEvent, HookSummary } from '@holdfast/api/hooks';
import type { Signal } from '../../../base/env.ts';
import type { HttpReply } from '../../../base/outside.ts';

export type HookOutcome = {
  /** Null on success. It is shown without a token, so it names no host or path, and quotes no output. */
  readonly error: string | null;
  /** The hook's output, for the log and for authorized callers. */
  readonly output: string;
};

export type Hook = HookSummary & {
  /** Runs the hook once, and never rejects. It ends at the hook's timeout, and at once when `signal` is aborted. */
  run(event: HookEvent, signal: Signal): Promise<HookOutcome>;
};

/** The address at which clients reach whichever cluster is the primary. */
export type PublicAddress = {
  readonly url: string;
  /** Reads `sys/health` with a new lookup and connection, and without a token. Throws when no response comes in time. */
  readHealth(signal: Signal): Promise<Pick<HttpReply, 'status' | 'body'>>;
};

/** The hooks and the public address that the server provides. Both may change while it runs, and `Hooks.reload` is then called. */
export type HookEdge = {
  readonly hooks: readonly Hook[];
  readonly publicAddress?: PublicAddress | undefined;
};
