/** The hooks of the configuration file. The server's implementation runs one attempt, and the files beside this one decide when. */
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

export type PublicAddress = {
  readonly url: string;
  /** Reads `sys/health` with a new lookup and connection, and without a token. Throws when no response comes in time. */
  readHealth(signal: Signal): Promise<Pick<HttpReply, 'status' | 'body'>>;
};

/** Both fields may change while the server runs. `Hooks.reload` is then called. */
export type HookEdge = {
  readonly hooks: readonly Hook[];
  readonly publicAddress?: PublicAddress | undefined;
};
