/**
 * Handlers that work with keys: what they need is read in one transaction, and long work is done outside of any. An RSA key
 * or a large batch may take seconds, for which no seal and no promotion waits. Most work takes microseconds, and is
 * answered within the transaction that read the key.
 */
import type { Endpoint } from '@holdfast/api';
import type { Env, Signal } from '../../../base/env.ts';
import type { Context, Handler } from '../../../model/logical/context.ts';
import { withExternalCall } from '../../../model/logical/external-call.ts';
import type { Response } from '../../../model/logical/request.ts';
import { hasManyItems } from './batch.ts';

/** What is left to do when everything was read. It reads nothing more. */
export type Work = {
  readonly isLong: boolean;
  readonly answer: (env: Env, signal?: Signal) => Promise<Response>;
};

export function working<E extends Endpoint>(read: (context: Context<E>) => Promise<Work>): Handler<E> {
  return withExternalCall<E, Work, Response>({
    prepare: read,
    call: (work, { env, signal }) => work.answer(env, signal),
    handle: async (_, answer) => answer,
    async tryLocal(context) {
      if (hasManyItems(context.request)) return undefined;
      const work = await read(context);
      return work.isLong ? undefined : work.answer(context.env);
    },
  });
}
