/** Maps verified claims to a login's alias, groups, metadata and token. */

import { exactNumberText } from '../../../base/json.ts';
import { badRequest } from '../../../base/refusal.ts';
import type { StepMeter } from '../../../base/step-meter.ts';
import type { Grant } from '../../../model/logical/request.ts';
import type { Claims } from '../jose/signed-token.ts';
import { checkBoundClaims, claimAt, isScalar, listOf, overageOf, userOf, withClaim } from './claims.ts';
import type { Config } from './config.ts';
import { checkFetched, type Fetched } from './directory/lookup.ts';
import { withGroupList } from './provider.ts';
import type { Role } from './role.ts';

/** Builds the grant. Throws Refusal 400 with Vault's message if the claims do not satisfy the role. */
export function grantFor(
  name: string,
  role: Role,
  verified: Claims,
  config: Config,
  fetched: Fetched,
  spend: StepMeter,
): Grant {
  const listed = withGroupList(verified, role.groupsClaim, config.providerConfig);
  const user = userOf(role, listed);
  checkFetched(config, role, verified, fetched);
  const known = fetched.claims === undefined ? listed : { ...listed, ...fetched.claims };
  const metadata = { ...mapped(role.claimMappings ?? {}, known, spend), role: name };
  const claims = fetched.groups === undefined ? known : withClaim(known, role.groupsClaim, fetched.groups);
  const groupAliases = groupsOf(role, claims);
  checkBoundClaims(role.boundClaims ?? {}, role.boundClaimsType, claims, spend);
  return {
    ...role.token,
    displayName: user,
    metadata,
    renewable: true,
    alias: { name: user, metadata },
    ...(groupAliases && { groupAliases }),
  };
}

function mapped(
  mappings: Readonly<Record<string, string>>,
  claims: Claims,
  spend: StepMeter,
): Readonly<Record<string, string>> {
  const found = Object.entries(mappings).flatMap(([claim, name]) => {
    spend(claim.length);
    const value = claimAt(claims, claim);
    if (value === undefined) return [];
    // A rounded number could be another user's ID.
    const isRounded = typeof value === 'number' && Math.abs(value) > Number.MAX_SAFE_INTEGER;
    const text = isScalar(value) && !isRounded ? String(value) : exactNumberText(value);
    if (text === undefined) throw badRequest(`error converting claim '${claim}' to string`);
    // Several pointers can name one claim.
    spend(text.length);
    return [[name, text] as const];
  });
  return Object.fromEntries(found);
}

function groupsOf(
  { groupsClaim: claim, groupsClaimOptional }: Role,
  claims: Claims,
): readonly string[] | undefined {
  if (claim === '') return undefined;
  const found = claimAt(claims, claim);
  if (found === undefined) {
    // An overage means that the issuer omitted the claim because the user has too many groups. Their policies may deny something,
    // so the claim is required then.
    const overage = overageOf(claims, claim);
    if (groupsClaimOptional && overage === '') return [];
    throw badRequest(`failed to fetch groups: "${claim}" claim not found in token${overage}`);
  }
  const groups = listOf(found);
  if (groups === undefined) throw badRequest(`"${claim}" claim could not be converted to string list`);
  const other = groups.find((group) => typeof group !== 'string');
  if (other !== undefined) {
    throw badRequest(`value ${JSON.stringify(other)} in groups claim could not be parsed as string`);
  }
  return (groups as readonly string[]).filter((group) => group !== '');
}
