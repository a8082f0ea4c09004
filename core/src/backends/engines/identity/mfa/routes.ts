/** Every endpoint below identity/mfa. */
import type { Route } from '../../../../model/logical/context.ts';
import { mfaEnforcementRoute, mfaEnforcementsRoute } from './enforcement.ts';
import {
  mfaAdminDestroyRoute,
  mfaAdminGenerateRoute,
  mfaGenerateRoute,
  mfaSelfEnrollRoute,
} from './enrollment.ts';
import { mfaMethodRoute, mfaMethodsRoute, mfaTotpMethodRoute, mfaTotpMethodsRoute } from './method.ts';

export const mfaRoutes: readonly Route[] = [
  mfaAdminDestroyRoute,
  mfaAdminGenerateRoute,
  mfaEnforcementRoute,
  mfaEnforcementsRoute,
  mfaGenerateRoute,
  mfaMethodRoute,
  mfaMethodsRoute,
  mfaSelfEnrollRoute,
  mfaTotpMethodRoute,
  mfaTotpMethodsRoute,
];
