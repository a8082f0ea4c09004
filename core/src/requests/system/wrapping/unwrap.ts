/**
 * sys/wrapping/unwrap. One transaction revokes the token and reads the response, so exactly one caller gets it. A secondary's
 * activation token gets a new certificate here if it predates a rekey.
 */

import { sysWrappingUnwrap } from '@holdfast/api/endpoints/sys-wrapping';
import { rawResponseIn } from '../../../model/wrapping/raw.ts';
import { lookupWrapping, unwrap } from '../../../model/wrapping/wrap.ts';
import { activationKindAt } from '../../../replication/activations.ts';
import { systemRoute, tokenDeps } from '../../kernel/core.ts';
import { presentedToken } from './presented.ts';

export const wrappingUnwrapRoute = systemRoute(sysWrappingUnwrap, {
  async update(context) {
    const { tx, core, request } = context;
    const token = presentedToken(context);
    const { creation_path: wrappedAt } = await lookupWrapping(tx, tokenDeps(core), token);
    const envelope = await unwrap(tx, tokenDeps(core), token);
    // A response that is wrapped again stays in its envelope.
    const raw = request.wrapTtlMs ? undefined : rawResponseIn(envelope);
    if (raw !== undefined) return { ...raw, wrappedAt };
    const kind = activationKindAt(wrappedAt);
    return {
      envelope: kind ? await core.replication.activations.unwrapped(tx, kind, envelope) : envelope,
      wrappedAt,
    };
  },
});
