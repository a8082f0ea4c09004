/** sys/well-known: no engine serves paths below /.well-known/. */
import { sysWellKnown, sysWellKnownLabel } from '@holdfast/api/endpoints/sys-well-known';
import { notFound } from '../../base/refusal.ts';
import { systemRoute } from '../kernel/core.ts';

export const wellKnownRoute = systemRoute(sysWellKnown, {
  read: async () => ({ data: {} }),
  list: async () => ({ data: { keys: [] } }),
});

export const wellKnownLabelRoute = systemRoute(sysWellKnownLabel, {
  read: () => Promise.reject(notFound()),
});
