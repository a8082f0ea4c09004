/** Every endpoint below identity/mfa. */
import type { Route } from '../../../../model/logical/context.ts';
import { mfaEnforcementRoute, mfaEnforcementsRoute } from './enforcement.ts';
import { enrollmentRoutes } from './enrollment.ts';
import { methodRoutes } from './method.ts';

export const mfaRoutes: readonly Route[] = [
  mfaEnforcementRoute,
  mfaEnforcementsRoute,
  ...enrollmentRoutes,
  ...methodRoutes,
];
