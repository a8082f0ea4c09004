/** A renewal repeats the login with its GitHub token, so a user who has left the organization keeps no token alive. */
import { badRequest } from '../../../base/refusal.ts';
import type { Backend } from '../../../model/logical/backend.ts';
import { checkPolicies } from '../role-renewal.ts';
import { configFor, type Membership, MembershipDenied, membershipOf, rightsOf } from './membership.ts';

/** A token's `internal` data: the login's GitHub token, and the server that it is for. */
export type Credential = { readonly token: string; readonly baseUrl: string };

/** Throws Refusal 400 if GitHub rejects the user, and 500, which clients retry, if it is unavailable. */
export const githubRenewalCheck: NonNullable<Backend['renewalCheck']> = async (view, token, { request }) => {
  const config = await configFor(view, request);
  // Only logins of this method create tokens at its path.
  const credential = token.internal as Credential | undefined;
  // Otherwise an administrator of the mount could collect the GitHub tokens of past logins.
  if (credential?.baseUrl !== config.baseUrl)
    throw badRequest('failed to renew entry: base_url has changed since the login, not renewing');
  return (external) =>
    membershipOf(external, config, credential.token).catch((failure: unknown) => {
      throw failure instanceof MembershipDenied
        ? badRequest(`failed to renew entry: ${failure.message}`)
        : failure;
    });
};

/** Returns the TTLs and group aliases of a renewal. Throws Refusal if the user's policies have changed. */
export const githubRenewal: NonNullable<Backend['renewedTimes']> = async (view, token, call) => {
  // The check above runs before every renewal.
  const membership = call.checked as Membership;
  const { config, policies } = await rightsOf(view, call.request, membership);
  checkPolicies(policies, token);
  const { ttlMs, maxTtlMs, periodMs } = config.token;
  return { ttlMs, maxTtlMs, periodMs, groupAliases: membership.teams };
};
