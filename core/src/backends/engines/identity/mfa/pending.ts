/**
 * Logins that wait for their second factor, at `local/identity/mfa/request/<hash of the request ID>`. They are stored, so the
 * second request may reach another thread, the next active node or a promoted DR secondary.
 */

import { toHex, utf8 } from '../../../../base/bytes.ts';
import { uuid } from '../../../../base/ids.ts';
import { badRequest, permissionDenied } from '../../../../base/refusal.ts';
import { entityByFactors, entityOfToken, policiesOf } from '../../../../model/identity/entity.ts';
import { LOCAL_ROOT } from '../../../../model/identity/keys.ts';
import type { LoginIdentity } from '../../../../model/identity/login.ts';
import type { MfaSecrets } from '../../../../model/identity/mfa/secrets.ts';
import type { AdmittedLogin, Grant } from '../../../../model/logical/request.ts';
import { findMount } from '../../../../model/mounts/table.ts';
import { getJson, putJson } from '../../../../storage/barrier/json-entry.ts';
import { type Constraint, constraintsOf } from './constraints.ts';
import type { MfaCall } from './passcode.ts';

export const PENDING = `${LOCAL_ROOT}mfa/request/`;

/** How long a login may wait for its MFA validation, as in Vault. */
const PENDING_MS = 300_000;

export type Pending = Pick<LoginIdentity, 'entityId' | 'isNew' | 'groupAliases'> & {
  readonly grant: Grant;
  /** The auth method's warnings, for the response that carries the token. */
  readonly warnings: readonly string[];
  readonly path: string;
  readonly mountUuid: string;
  /** The enforcements that held the login back. */
  readonly enforcementIds: readonly string[];
  /** The secrets offered for self-enrollment. */
  readonly offered: MfaSecrets;
  /** ms since 1970. */
  readonly expireTime: number;
};

/** A pending login, with its entity and its enforcements as they are now. */
export type Resumed = {
  readonly key: string;
  readonly pending: Pending;
  readonly login: AdmittedLogin & { readonly identity: LoginIdentity };
  readonly constraints: readonly Constraint[];
};

/** Stores a pending login, and returns its request ID. */
export function storePending(
  call: MfaCall,
  { mount, path, identity: { entityId, isNew, groupAliases } }: Resumed['login'],
  held: Pick<Pending, 'grant' | 'warnings' | 'enforcementIds'>,
): string {
  const id = uuid(call.env.entropy);
  const expireTime = call.env.clock.now() + PENDING_MS;
  const origin = { path, mountUuid: mount.uuid, entityId, isNew, groupAliases };
  const pending: Pending = { ...origin, ...held, offered: {}, expireTime };
  putJson(call.tx, keyOf(call, id), pending);
  return id;
}

/**
 * Loads a pending login. Throws Refusal 400 if the request, its auth mount or an enforcement no longer exists, and 403 if its
 * entity is disabled or has lost the alias.
 */
export async function loadPendingLogin(call: MfaCall, requestId: string | undefined): Promise<Resumed> {
  const { tx, env } = call;
  if (!requestId) throw badRequest('missing request ID');
  const key = keyOf(call, requestId);
  const pending = await getJson<Pending>(tx, key);
  const mount = pending && (await findMount(tx, pending.path))?.mount;
  if (pending === undefined || pending.expireTime <= env.clock.now() || mount?.uuid !== pending.mountUuid)
    throw badRequest('invalid request ID');
  const { path, grant, isNew, groupAliases } = pending;
  const entity = await entityByFactors(tx, mount.accessor, grant.alias?.name ?? '');
  if (
    entity === undefined ||
    entity.disabled ||
    entity.id !== (await entityOfToken(tx, pending.entityId))?.id
  )
    throw permissionDenied();
  const identity = { entityId: entity.id, isNew, groupAliases, policies: await policiesOf(tx, entity) };
  const constraints = await constraintsOf(tx, { mount, entityId: entity.id });
  // Another login may have removed the entity from an external group, which must not free this grant from its enforcement.
  if (!pending.enforcementIds.every((held) => constraints.some(({ id }) => id === held)))
    throw badRequest('invalid request ID');
  return { key, pending, login: { mount, path, identity }, constraints };
}

function keyOf({ env }: MfaCall, requestId: string): string {
  return PENDING + toHex(env.crypto.sha256(utf8(requestId)));
}
