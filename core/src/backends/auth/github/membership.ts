/** The check that logins and renewals share: whom GitHub takes a token for, and what that user gets here. */

import { Refusal } from '../../../base/refusal.ts';
import type { Request } from '../../../model/logical/request.ts';
import type { ReadTx } from '../../../storage/barrier/store.ts';
import { type Asking, reasonOf } from '../jose/answer.ts';
import { checkBoundCidrs } from '../token-parameters.ts';
import { type Config, getConfig } from './config.ts';
import { mappedPolicies, TEAMS, USERS } from './mappings.ts';
import { BadCredentials, type Client, getUser, listOrganizations, listTeams } from './rest-api.ts';

export type Membership = Pick<Config, 'baseUrl' | 'organizationId'> & {
  readonly username: string;
  /** Its present name. */
  readonly organization: string;
  /** The name and the slug of each of the user's teams in the organization. */
  readonly teams: readonly string[];
};

/** GitHub has answered, and the answer is no. The status is Vault's, which clients expect. */
export class NoMember extends Refusal {
  constructor(reason: string) {
    super(500, reason);
  }
}

/** Refusal 403 for a client outside of `token_bound_cidrs`. */
export async function configFor(view: ReadTx, { remoteAddress }: Request): Promise<Config> {
  const config = await getConfig(view);
  if (config === undefined) throw new Refusal(500, 'configuration has not been set');
  checkBoundCidrs(config.token, remoteAddress);
  return config;
}

/** Throws NoMember, or Refusal 500 when GitHub gives no usable answer. */
export async function membershipOf(external: Asking, config: Config, token: string): Promise<Membership> {
  try {
    return await askGitHub({ world: external, baseUrl: config.baseUrl, token }, config);
  } catch (failure) {
    const reason = reasonOf(failure);
    if (reason === undefined) throw failure;
    if (failure instanceof BadCredentials) throw new NoMember(reason);
    external.env.log.named('auth.github').write('warn', 'could not check a membership', { reason });
    throw new Refusal(500, reason);
  }
}

/** What the member gets by the settings of this transaction. Refusal 503 when they name another organization by now. */
export async function rightsOf(view: ReadTx, request: Request, member: Membership) {
  const config = await configFor(view, request);
  if (config.baseUrl !== member.baseUrl || !isConfigured(config, member.organizationId, member.organization))
    throw new Refusal(503, 'the configuration was changed during the request; try again');
  const policies = [
    ...config.token.policies,
    ...(await mappedPolicies(view, TEAMS, member.teams)),
    ...(await mappedPolicies(view, USERS, [member.username])),
  ];
  return { config, policies };
}

function isConfigured({ organizationId, organization }: Config, id: number, name: string): boolean {
  return organizationId === 0 ? name.toLowerCase() === organization.toLowerCase() : id === organizationId;
}

async function askGitHub(client: Client, config: Config): Promise<Membership> {
  const user = await getUser(client);
  const organization = (await listOrganizations(client)).find(({ id, login }) =>
    isConfigured(config, id, login),
  );
  if (organization === undefined) throw new NoMember('user is not part of required org');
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
