import type { Route } from '../../../model/logical/context.ts';
import { accessorRoute } from './accessor.ts';
import { awsDeniedTagRoute } from './aws-denied-tag.ts';
import { awsInstanceRoute } from './aws-instance.ts';
import { awsRoleRoute } from './aws-role.ts';
import { batchTokensRoute } from './batch-tokens.ts';
import { entityRoute } from './entity.ts';
import { groupRoute } from './group.ts';
import { journalRoute } from './journal.ts';
import { mfaEnforcementRoute } from './mfa-enforcement.ts';
import { mfaMethodRoute } from './mfa-method.ts';
import { mfaSecretRoute } from './mfa-secret.ts';
import { oidcClientRoute } from './oidc-client.ts';
import { pkiCertificateRoute } from './pki-certificate.ts';
import { pkiIssuerRoute } from './pki-issuer.ts';
import { pkiKeyRoute } from './pki-key.ts';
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
