/**
 * Two sets of paths lead to each rekey. Vault's (sys/rekey, sys/rekey-recovery-key) are open to callers without a token when the
 * configuration says so, and have bare responses. OpenBao's (sys/rotate/root, sys/rotate/recovery) need a token, and respond in
 * the usual envelope.
 */
import type { Endpoint } from '@holdfast/api';
import type { Json, Response } from '../../../model/logical/request.ts';
import type { RekeyCeremony } from '../../../storage/seal/ceremonies.ts';
import type { SystemContext, SystemHandler } from '../../kernel/core.ts';
import { requireUnlessOpen } from '../required-token.ts';

export type RekeyHandler<E extends Endpoint> = (
  context: SystemContext<E>,
  rekey: RekeyCeremony,
) => Promise<Response>;

type Ceremony = 'rekey' | 'recoveryRekey';

/** Adapts a handler to Vault's paths. */
export function atRekey<E extends Endpoint>(ceremony: Ceremony, handle: RekeyHandler<E>): SystemHandler<E> {
  return async (context) => {
    await requireUnlessOpen(context, 'rekey');
    return handle(context, context.core.ceremonies[ceremony]);
  };
}

/** Adapts a handler to OpenBao's paths. */
export function atRotate<E extends Endpoint>(ceremony: Ceremony, handle: RekeyHandler<E>): SystemHandler<E> {
  return async (context) => {
    const { bare, ...answer } = await handle(context, context.core.ceremonies[ceremony]);
    if (bare === undefined) return answer;
    const { warnings, ...data } = bare as Json & { readonly warnings?: readonly string[] };
    return { ...answer, data, ...(warnings && { warnings }) };
  };
}
