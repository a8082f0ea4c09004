/** A token is renewed while its role trusts the certificate, and only for a client that presents it again. */

import { badRequest } from '../../../base/refusal.ts';
import type { Backend } from '../../../model/logical/backend.ts';
import type { TokenEntry } from '../../../model/tokens/token.ts';
import type { ReadTx } from '../../../storage/barrier/store.ts';
import { reasonOf } from '../jose/fetch.ts';
import { checkPolicies } from '../role-renewal.ts';
import { getConfig } from './config.ts';
import { isListed } from './lists.ts';
import { matchingRole, metadataOf, presented, type RevocationChecker } from './matching.ts';
import { loginCacheOf, ocspCacheSize } from './memory.ts';
import { isRevoked } from './responders.ts';
import { getRole, type Role } from './role.ts';

/** The metadata that identifies a certificate among all that the role trusts: a CA issues each serial number once. */
const IDENTITY = ['serial_number', 'common_name', 'subject_key_id', 'authority_key_id'] as const;

/** Queries the OCSP responders as a login does: otherwise a revoked certificate could renew a periodic token forever. */
export const certRenewalCheck: NonNullable<Backend['renewalCheck']> = async (
  view,
  token,
  { env, request, instance },
) => {
  const name = token.metadata['cert_name'] ?? '';
  const role = await getRole(view, name);
  const config = await getConfig(view);
  if (!role?.ocsp.enabled || config.disableBinding) return undefined;
  return async (external) => {
    const memory = loginCacheOf(instance);
    const checker: RevocationChecker = {
      reasonOf,
      isRevoked: (chain) => isRevoked(external, chain, role.ocsp, memory, ocspCacheSize(config)),
    };
    await matchingRole(env, presented(request), [{ name, role }], checker, memory, config);
  };
};

/** Checks the role and the CRLs again inside the renewal's transaction. */
export const certRenewal: NonNullable<Backend['renewedTimes']> = async (
  view,
  token,
  { tx, env, request, instance },
) => {
  const { name, role } = await roleOfRenewal(view, token);
  const config = await getConfig(view);
  if (!config.disableBinding) {
    const memory = loginCacheOf(instance);
    const checker: RevocationChecker = {
      reasonOf,
      isRevoked: (chain) =>
        isListed(
          tx,
          instance,
          chain.map(({ serial }) => serial),
        ),
    };
    const shown = presented(request);
    await matchingRole(env, shown, [{ name, role }], checker, memory, config);
    const now = metadataOf(name, role, shown.certificate);
    if (IDENTITY.some((part) => now[part] !== token.metadata[part])) {
      throw badRequest(
        'failed to renew entry: client identity during renewal not matching client identity used during login',
      );
    }
  }
  const { ttlMs, maxTtlMs, periodMs } = role.token;
  return { ttlMs, maxTtlMs, periodMs };
};

/** Returns the role of a token. Refusal 400 if it is deleted, or has other policies now. */
export async function roleOfRenewal(
  view: ReadTx,
  token: TokenEntry,
): Promise<{ readonly name: string; readonly role: Role }> {
  const name = token.metadata['cert_name'] ?? '';
  const role = await getRole(view, name);
  if (role === undefined)
    throw badRequest(`failed to renew entry: role ${name} does not exist during renewal`);
  checkPolicies(role.token.policies, token);
  return { name, role };
}
