/** The worker's side of a `Thread`. Calls run concurrently. */
import { parentPort } from 'node:worker_threads';
import { messageOf } from '@holdfast/api/values';
import { DatabaseFailure, type FailureKind } from '@holdfast/core/base/databases';

export type Operations = Readonly<Record<string, (...input: never[]) => Promise<unknown>>>;

export type Call = { readonly id: number; readonly name: string; readonly input: never[] };

export type Reply = {
  readonly id: number;
  readonly value?: unknown;
  /** An error loses its class on the way between threads. */
  readonly failure?: { readonly message: string; readonly kind: FailureKind | undefined };
};

/** Runs `operations` for the calls that the parent thread posts, and posts each result back. */
export function serve(operations: Operations): void {
  const send = (reply: Reply) => parentPort?.postMessage(reply);
  parentPort?.on('message', async ({ id, name, input }: Call) => {
    try {
      send({ id, value: await operations[name]?.(...input) });
    } catch (error) {
      const message = messageOf(error);
      send({ id, failure: { message, kind: error instanceof DatabaseFailure ? error.kind : undefined } });
    }
  });
}
