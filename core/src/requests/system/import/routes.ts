import type { Route } from '../../../model/logical/context.ts';
import { accessorRoute } from './accessor.ts';
import { awsDeniedTagRoute, awsInstanceRoute, awsRoleRoute } from './aws.ts';
import { batchTokensRoute } from './batch-tokens.ts';
import { entityRoute } from './entity.ts';
import { groupRoute } from './group.ts';
import { journalRoute } from './journal.ts';
import { mfaEnforcementRoute, mfaMethodRoute, mfaSecretRoute } from './mfa.ts';
import { oidcClientRoute } from './oidc-client.ts';
import { pkiCertificateRoute, pkiIssuerRoute, pkiKeyRoute } from './pki.ts';
import { revocationListRoute } from './revocation-list.ts';
import { secretRoute } from './secret.ts';
import { secretIdRoute } from './secret-id.ts';
import { sshIssuerRoute } from './ssh-issuer.ts';

export const importRoutes: readonly Route[] = [
  accessorRoute,
  awsDeniedTagRoute,
  awsInstanceRoute,
  awsRoleRoute,
  batchTokensRoute,
  entityRoute,
  groupRoute,
  journalRoute,
  mfaEnforcementRoute,
  mfaMethodRoute,
  mfaSecretRoute,
  oidcClientRoute,
  pkiCertificateRoute,
  pkiIssuerRoute,
  pkiKeyRoute,
  revocationListRoute,
  secretIdRoute,
  secretRoute,
  sshIssuerRoute,
];
