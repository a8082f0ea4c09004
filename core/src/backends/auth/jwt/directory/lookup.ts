/**
 * Fetches a user's groups or extra claims from the issuer's user directory (Microsoft Entra ID or Google Workspace), if
 * `provider_config` asks for it. It runs outside the login's transactions, and only for a token that has been validated.
 */
import { sameJson } from '../../../../base/json.ts';
import { statusForFailure } from '../../../../base/outage.ts';
import { Fault, Refusal } from '../../../../base/refusal.ts';
import type { FetchContext } from '../../jose/fetch.ts';
import type { Claims } from '../../jose/signed-token.ts';
import { claimAt, claimSourceOf, userOf } from '../claims.ts';
import { type Config, issuerOf } from '../config.ts';
import { isOn, type Workspace, workspaceOf } from '../provider.ts';
import type { Role } from '../role.ts';
import { type AccessToken, entraGroups } from './entra.ts';
import { workspaceClaims, workspaceGroups } from './workspace.ts';

type Lookup =
  | { readonly kind: 'entra'; readonly source: string }
  | {
      readonly kind: 'workspace';
      readonly workspace: Workspace;
      readonly user: string;
      readonly hasGroups: boolean;
    };

/** What was fetched from the directory. Empty if the token has everything. */
export type Fetched = {
  readonly lookup?: Lookup;
  /** They replace the role's groups claim. */
  readonly groups?: readonly string[];
  readonly claims?: Claims;
};

/**
 * Fetches the user's groups or claims. Throws Refusal 500 during a directory outage, and 400 if its response is an error or
 * incomplete.
 */
export async function lookUp(
  external: FetchContext,
  config: Config,
  role: Role,
  claims: Claims,
  access: AccessToken,
): Promise<Fetched> {
  const lookup = lookupOf(config, role, claims);
  if (lookup === undefined) return {};
  if (lookup.kind === 'entra') {
    const { caPem } = issuerOf(external.instance, config);
    return {
      lookup,
      groups: await orRefused('groups', entraGroups(external, claims, lookup.source, access, caPem)),
    };
  }
  const { workspace, user, hasGroups } = lookup;
  return {
    lookup,
    ...(workspace.schemas && {
      claims: await orRefused('user info', workspaceClaims(external, workspace, user)),
    }),
    ...(hasGroups && { groups: await orRefused('groups', workspaceGroups(external, workspace, user)) }),
  };
}

/** Throws Refusal 503, which clients retry, if the role now needs something other than what was fetched. */
export function checkFetched(config: Config, role: Role, claims: Claims, { lookup }: Fetched): void {
  if (!sameJson(lookup, lookupOf(config, role, claims)))
    throw new Refusal(503, 'the role was changed during the login; try again');
}

function lookupOf({ providerConfig }: Config, role: Role, claims: Claims): Lookup | undefined {
  const { groupsClaim } = role;
  const hasGroups = groupsClaim !== '' && isOn(providerConfig, 'fetch_groups');
  const workspace = workspaceOf(providerConfig);
  if (workspace !== undefined) return { kind: 'workspace', workspace, user: userOf(role, claims), hasGroups };
  if (providerConfig['provider'] !== 'azure' || groupsClaim === '') return undefined;
  if (hasGroups) return { kind: 'entra', source: '' };
  const source = claimAt(claims, groupsClaim) === undefined ? claimSourceOf(claims, groupsClaim) : '';
  return source === '' ? undefined : { kind: 'entra', source };
}

function orRefused<T>(what: string, work: Promise<T>): Promise<T> {
  return work.catch((failure: unknown) => {
    if (!(failure instanceof Fault)) throw failure;
    throw new Refusal(statusForFailure(failure), `failed to fetch ${what}: ${failure.message}`);
  });
}
