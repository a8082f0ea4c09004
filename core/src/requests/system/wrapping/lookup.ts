import { sysWrappingLookup } from '@holdfast/api/endpoints/sys-wrapping';
import { lookupWrapping } from '../../../model/wrapping/wrap.ts';
import { type SystemHandler, systemRoute, tokenDeps } from '../../kernel/core.ts';
import { presentedToken } from './presented.ts';

const show: SystemHandler<typeof sysWrappingLookup> = async (context) => ({
  data: await lookupWrapping(context.tx, tokenDeps(context.core), presentedToken(context)),
});

export const wrappingLookupRoute = systemRoute(sysWrappingLookup, { read: show, update: show });
