/** What is special about some issuers: how they write the groups of a person. */
import { badRequest } from '../../../base/refusal.ts';
import type { Json } from '../../../model/logical/request.ts';
import type { Claims } from '../jose/signed-token.ts';
import { claimAt, withClaim } from './claims.ts';

type Provider = {
  /** Between the names of groups that come as one text. */
  readonly separator?: string;
  /** Settings that ask the issuer's directory, which this server does not. */
  readonly directory?: readonly string[];
  readonly hidden?: readonly string[];
};

const PROVIDERS: ReadonlyMap<unknown, Provider> = new Map<string, Provider>([
  ['azure', { directory: ['fetch_groups'] }],
  ['gsuite', { directory: ['fetch_groups', 'fetch_user_info'], hidden: ['gsuite_service_account'] }],
  ['ibmisam', { separator: ' ' }],
  ['secureauth', { separator: ',' }],
]);

/** Refusal 400 for settings that cannot work here. */
export function checkProvider(config: Json): void {
  if (Object.keys(config).length === 0) return;
  const name = config['provider'];
  if (typeof name !== 'string') {
    throw badRequest("invalid provider_config: 'provider' field not found in provider_config");
  }
  const provider = PROVIDERS.get(name);
  if (provider === undefined) {
    throw badRequest(`invalid provider_config: provider "${name}" not found in custom providers`);
  }
  const asked = provider.directory?.find((setting) => /^(?:true|1)$/i.test(String(config[setting] ?? '')));
  if (asked !== undefined) {
    throw badRequest(
      `invalid provider_config: ${asked} is not in Holdfast: let the issuer put groups and user data into its tokens`,
    );
  }
}

/** The settings without those that hold a secret. */
export function shownProvider(config: Json): Json {
  const hidden = PROVIDERS.get(config['provider'])?.hidden ?? [];
  return Object.fromEntries(Object.entries(config).filter(([name]) => !hidden.includes(name)));
}

/** Claims with the groups as a list, where the issuer writes them as one text. */
export function withGroupList(claims: Claims, groupsClaim: string, config: Json): Claims {
  const separator = PROVIDERS.get(config['provider'])?.separator;
  const groups = groupsClaim === '' ? undefined : claimAt(claims, groupsClaim);
  if (separator === undefined || typeof groups !== 'string') return claims;
  return withClaim(claims, groupsClaim, groups.split(separator));
}
