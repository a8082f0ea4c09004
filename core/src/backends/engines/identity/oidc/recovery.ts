/** Roles of identity tokens from a snapshot. A copy is another audience. */

import { base62 } from '../../../../base/ids.ts';
import { documents, type Recoverable } from '../../../../model/logical/recovery.ts';
import { oidcPutBack } from './put-back.ts';
import { type OidcRole, ROLES } from './role-entry.ts';

const CLIENT_ID_CHARACTERS = 26;

export const oidcRoleRecovery: Recoverable = documents<OidcRole>('role', ROLES, 'oidc/role/', {
  rules: oidcPutBack,
  changed: ({ env, here, isCopy }) =>
    isCopy ? { clientId: here?.clientId ?? base62(env.entropy, CLIENT_ID_CHARACTERS) } : undefined,
});
