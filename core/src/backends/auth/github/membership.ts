/** The check that logins and renewals share: which GitHub user a token belongs to, and which policies that user gets. */

import { Refusal } from '../../../base/refusal.ts';
import type { Request } from '../../../model/logical/request.ts';
import type { ReadTx } from '../../../storage/barrier/store.ts';
import { type FetchContext, reasonOf } from '../jose/fetch.ts';
import { checkBoundCidrs } from '../token-parameters.ts';
import { type Config, getConfig } from './config.ts';
import { mappedPolicies, TEAMS, USERS } from './mappings.ts';
import { BadCredentials, type Client, getUser, listOrganizations, listTeams } from './rest-api.ts';

export type Membership = Pick<Config, 'baseUrl' | 'organizationId'> & {
  readonly username: string;
  /** The organization's current name. */
  readonly organization: string;
  /** The name and the slug of each of the user's teams in the organization. */
  readonly teams: readonly string[];
};

/** GitHub responded, and rejected the user. The status is Vault's, which clients expect. */
export class MembershipDenied extends Refusal {
  constructor(reason: string) {
    super(500, reason);
  }
}

/** Returns the configuration. Throws Refusal 403 for a client outside `token_bound_cidrs`. */
export async function configFor(view: ReadTx, request: Request): Promise<Config> {
  const config = await getConfig(view);
  if (config === undefined) throw new Refusal(500, 'configuration has not been set');
  checkBoundCidrs(config.token, request);
  return config;
}

/** Looks up the token's user and teams. Throws MembershipDenied, or Refusal 500 if GitHub gives no usable response. */
export async function membershipOf(
  external: FetchContext,
  config: Config,
  token: string,
): Promise<Membership> {
  try {
    return await queryGitHub({ external, baseUrl: config.baseUrl, token }, config);
  } catch (failure) {
    const reason = reasonOf(failure);
    if (reason === undefined) throw failure;
    if (failure instanceof BadCredentials) throw new MembershipDenied(reason);
    external.env.log.named('auth.github').write('warn', 'could not check a membership', { reason });
    throw new Refusal(500, reason);
  }
}

/**
 * Returns what the member is granted under the settings in this transaction. Throws Refusal 503 if they now name another
 * organization.
 */
export async function rightsOf(view: ReadTx, request: Request, membership: Membership) {
  const config = await configFor(view, request);
  if (
    config.baseUrl !== membership.baseUrl ||
    !isConfigured(config, membership.organizationId, membership.organization)
  )
    throw new Refusal(503, 'the configuration was changed during the request; try again');
  const policies = [
    ...config.token.policies,
    ...(await mappedPolicies(view, TEAMS, membership.teams)),
    ...(await mappedPolicies(view, USERS, [membership.username])),
  ];
  return { config, policies };
}

function isConfigured({ organizationId, organization }: Config, id: number, name: string): boolean {
  return organizationId === 0 ? name.toLowerCase() === organization.toLowerCase() : id === organizationId;
}

async function queryGitHub(client: Client, config: Config): Promise<Membership> {
  const user = await getUser(client);
  const organization = (await listOrganizations(client)).find(({ id, login }) =>
    isConfigured(config, id, login),
  );
  if (organization === undefined) throw new MembershipDenied('user is not part of required org');
  const organizationId = organization.id;
  const teams = (await listTeams(client)).filter((team) => team.organizationId === organizationId);
  return {
    baseUrl: client.baseUrl,
    organizationId,
    username: user.login,
    organization: organization.login,
    teams: [...new Set(teams.flatMap(({ name, slug }) => [name, slug]))],
  };
}
