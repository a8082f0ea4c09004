import { sysWrappingRewrap } from '@holdfast/api/endpoints/sys-wrapping';
import { rewrap } from '../../../model/wrapping/wrap.ts';
import { systemRoute, tokenDeps } from '../../kernel/core.ts';
import { wrappedEnvelope } from '../../kernel/response/envelope.ts';
import { presentedToken } from './presented.ts';

export const wrappingRewrapRoute = systemRoute(sysWrappingRewrap, {
  async update(context) {
    const info = await rewrap(context.tx, tokenDeps(context.core), presentedToken(context));
    return { envelope: wrappedEnvelope(info, []) };
  },
});
