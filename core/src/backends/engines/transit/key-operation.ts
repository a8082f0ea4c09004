/**
 * Builds the handlers that use a key. They read what they need in one transaction, and do slow work outside it: an RSA key or a
 * large batch may take seconds, and a seal or promotion must not wait for that. Most work takes microseconds, and is done within
 * the transaction that read the key.
 */
import type { Endpoint } from '@holdfast/api';
import type { Env, Signal } from '../../../base/env.ts';
import type { Context, Handler } from '../../../model/logical/context.ts';
import { withExternalCall } from '../../../model/logical/external-call.ts';
import type { Response } from '../../../model/logical/request.ts';
import { hasManyItems } from './batch.ts';

/** The work that remains after everything is read. It reads nothing more. */
export type Work = {
  readonly isLong: boolean;
  readonly respond: (env: Env, signal?: Signal) => Promise<Response>;
};

/** Builds a handler that runs the `Work` from `read` inside the transaction, or after it if it is slow. */
export function keyOperation<E extends Endpoint>(read: (context: Context<E>) => Promise<Work>): Handler<E> {
  return withExternalCall<E, Work, Response>({
    prepare: read,
    call: (work, { env, signal }) => work.respond(env, signal),
    handle: async (_, response) => response,
    async tryLocal(context) {
      if (hasManyItems(context.request)) return undefined;
      const work = await read(context);
      return work.isLong ? undefined : work.respond(context.env);
    },
  });
}
