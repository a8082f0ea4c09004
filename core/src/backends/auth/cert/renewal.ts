/** Tokens are renewed while their role trusts the certificate, and for those who show it again. */

import { badRequest } from '../../../base/refusal.ts';
import type { Backend } from '../../../model/logical/backend.ts';
import { reasonOf } from '../jose/answer.ts';
import { checkPolicies } from '../role-renewal.ts';
import { getConfig } from './config.ts';
import { isListed } from './lists.ts';
import { type Judge, matchingRole, metadataOf, presented } from './matching.ts';
import { memoryOf, verdictsMax } from './memory.ts';
import { isRevoked } from './responders.ts';
import { getRole } from './role.ts';

/** What tells a certificate from all others that the role trusts: a number is given once by an authority. */
const IDENTITY = ['serial_number', 'common_name', 'subject_key_id', 'authority_key_id'] as const;

/** A renewal asks the responders as a login does: otherwise a revoked certificate keeps a periodic token for ever. */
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
    const memory = memoryOf(instance);
    const judge: Judge = {
      reasonOf,
      isRevoked: (chain) => isRevoked(external, chain, role.ocsp, memory, verdictsMax(config)),
    };
    await matchingRole(env, presented(request), [{ name, role }], judge, memory, config);
  };
};

/** Role and revocation lists have the last word within the transaction of the renewal. */
export const certRenewal: NonNullable<Backend['renewedTimes']> = async (
  view,
  token,
  { tx, env, request, instance },
) => {
  const name = token.metadata['cert_name'] ?? '';
  const role = await getRole(view, name);
  if (role === undefined)
    throw badRequest(`failed to renew entry: role ${name} does not exist during renewal`);
  checkPolicies(role.token.policies, token);
  const config = await getConfig(view);
  if (!config.disableBinding) {
    const memory = memoryOf(instance);
    const judge: Judge = {
      reasonOf,
      isRevoked: (chain) =>
        isListed(
          tx,
          instance,
          chain.map(({ serial }) => serial),
        ),
    };
    const shown = presented(request);
    await matchingRole(env, shown, [{ name, role }], judge, memory, config);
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
