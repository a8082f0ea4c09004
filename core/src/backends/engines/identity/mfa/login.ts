/**
 * Applies login MFA. The passcode comes with the login, in the X-Vault-MFA header, or in a second request to sys/mfa/validate. A
 * token is issued only for a response that these functions have marked as `admitted`.
 */

import { permissionDenied, Refusal } from '../../../../base/refusal.ts';
import { IdentityWrite } from '../../../../model/identity/change.ts';
import { addSecrets } from '../../../../model/identity/mfa/secrets.ts';
import type { AdmittedLogin, Grant, Json, Response } from '../../../../model/logical/request.ts';
import { isSetReadOnly } from '../../../../storage/barrier/set-keys.ts';
import { constraintsOf, requirementOf, satisfy } from './constraints.ts';
import { credentialsOfHeader, credentialsOfPayload } from './credentials.ts';
import type { MfaCall } from './passcode.ts';
import { loadPendingLogin, storePending } from './pending.ts';

/** Both are Vault's texts. */
const REQUIRED =
  'A login request was issued that is subject to MFA validation. Please make sure to validate the login by sending another request to mfa/validate endpoint.';
const NOT_REQUIRED = 'Found MFA header but failed to find MFA Enforcement Config';

const NO_ENTITY = 'this login requires MFA, but has no entity that could have a secret';

/** Applies MFA to the auth method's `response`, and returns what the client gets. Its `warnings` are those to add. */
export async function admitLogin(
  call: MfaCall,
  login: AdmittedLogin,
  { warnings = [], ...response }: Response & { readonly grant: Grant },
  header: readonly string[] | undefined,
): Promise<Response> {
  const { mount, identity } = login;
  const constraints = await constraintsOf(call.tx, { mount, entityId: identity?.entityId ?? '' });
  if (constraints.length === 0)
    return { ...response, admitted: login, warnings: header === undefined ? [] : [NOT_REQUIRED] };
  if (identity === undefined) throw new Refusal(403, NO_ENTITY);
  if (header === undefined) {
    const held = { grant: response.grant, warnings, enforcementIds: constraints.map(({ id }) => id) };
    const id = storePending(call, { ...login, identity }, held);
    return { mfaRequirement: requirementOf(id, constraints), warnings: [REQUIRED] };
  }
  const shown = { entityId: identity.entityId, credentials: credentialsOfHeader(header) };
  const result = await satisfy(call, constraints, shown);
  return result.kind === 'passed' ? { ...response, admitted: login } : { refusal: permissionDenied() };
}

/** Handles the second request of a two-phase login. After a wrong passcode the request ID stays valid. */
export async function completeLogin(
  call: MfaCall,
  requestId: string | undefined,
  payload: Json,
): Promise<Response> {
  const { tx } = call;
  const credentials = credentialsOfPayload(payload);
  const { key, pending, login, constraints } = await loadPendingLogin(call, requestId);
  const { entityId } = login.identity;
  const result = await satisfy(call, constraints, { entityId, credentials, offered: pending.offered });
  if (result.kind === 'failed') return { refusal: new Refusal(403, result.reason) };
  if (Object.keys(result.enrolled).length > 0 && (await isSetReadOnly(tx)))
    throw new IdentityWrite({ kind: 'enrollment', entityId, secrets: result.enrolled });
  await addSecrets(tx, entityId, result.enrolled);
  tx.delete(key);
  return { grant: pending.grant, admitted: login, warnings: pending.warnings };
}
