/** sys/wrapping/unwrap: the token's end and the answer are one transaction, so exactly one caller gets it. */
import { sysWrappingUnwrap } from '@holdfast/api/endpoints/sys-wrapping';
import { lookupWrapping, unwrap } from '../../../model/wrapping/wrap.ts';
import { systemRoute } from '../../kernel/core.ts';
import { tokenDeps } from '../../kernel/matrix/steps.ts';
import { presentedToken } from './presented.ts';

export const wrappingUnwrapRoute = systemRoute(sysWrappingUnwrap, {
  async update(context) {
    const { tx, core } = context;
    const token = presentedToken(context);
    // Only the write guard asks where an answer was wrapped.
    const record = core.replication.guard.guardsAll
      ? await lookupWrapping(tx, tokenDeps(core), token)
      : undefined;
    return {
      envelope: await unwrap(tx, tokenDeps(core), token),
      ...(record && { wrappedAt: record.creation_path }),
    };
  },
});
