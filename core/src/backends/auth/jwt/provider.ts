/**
 * Parses `provider_config`, which says how an issuer formats a user's groups, and what a login fetches from the issuer's user
 * directory (Entra ID or Google Workspace).
 */
import { JSON_KEYS_MAX } from '../../../base/limits.ts';
import { badRequest } from '../../../base/refusal.ts';
import type { Json } from '../../../model/logical/request.ts';
import type { Claims } from '../jose/signed-token.ts';
import { claimAt, withClaim } from './claims.ts';

/** The settings for queries to the Google Workspace directory. */
export type Workspace = {
  /** Secret: a key in JSON, or the path of one. Empty uses the server's own credentials. */
  readonly serviceAccount: string;
  /** The Workspace user to act as, by domain-wide delegation. */
  readonly admin: string;
  /** The service account that the server's own credentials act as. */
  readonly principal: string;
  readonly domain: string;
  /** 0 fetches direct memberships only. */
  readonly depthMax: number;
  /** The custom schemas to fetch, separated by commas. */
  readonly schemas: string;
};

type Switch = 'fetch_groups' | 'fetch_user_info';

type Provider = {
  /** The separator of group names that arrive as one string. */
  readonly separator?: string;
  /** Settings that make logins ask the issuer's directory. */
  readonly switches?: readonly Switch[];
};

const PROVIDERS: ReadonlyMap<unknown, Provider> = new Map<string, Provider>([
  ['azure', { switches: ['fetch_groups'] }],
  ['gsuite', { switches: ['fetch_groups', 'fetch_user_info'] }],
  ['ibmisam', { separator: ' ' }],
  ['secureauth', { separator: ',' }],
]);

const SERVICE_ACCOUNT = 'gsuite_service_account';

/** Refusal 400 for settings that cannot work here. */
export function checkProvider(config: Json): void {
  if (Object.keys(config).length === 0) return;
  const name = config['provider'];
  if (typeof name !== 'string') throw invalid("'provider' field not found in provider_config");
  if (!PROVIDERS.has(name)) throw invalid(`provider "${name}" not found in custom providers`);
  workspaceOf(config);
}

/** Refusal 400 for a switch that is no boolean. It would count as false, and logins would lack their groups. */
export function checkSwitches(config: Json): void {
  const unclear = switchesOf(config).find((name) => !/^(?:true|1|false|0|)$/i.test(scalarAt(config, name)));
  if (unclear !== undefined) throw invalid(`${unclear} must be a boolean`);
}

/** Returns warnings about possibly unintended effects of replacing `before` with `config`. */
export function providerWarnings(config: Json, before: Json): readonly string[] {
  return workspaceOf(config)?.serviceAccount === '' && serviceAccountIn(before)
    ? [
        `${SERVICE_ACCOUNT} was removed, so logins need the server's own Google credentials: a write replaces the whole configuration.`,
      ]
    : [];
}

/** Whether a boolean setting is "true" or "1". */
export function isOn(config: Json, name: Switch): boolean {
  return /^(?:true|1)$/i.test(scalarAt(config, name));
}

/** Whether logins fetch groups or user info from the directory, which then override the token's claims. */
export function usesDirectory(config: Json): boolean {
  return switchesOf(config).some((name) => isOn(config, name));
}

/** Returns the Google Workspace settings, or undefined if logins do not query it. Throws Refusal 400 for a malformed setting. */
export function workspaceOf(config: Json): Workspace | undefined {
  if (config['provider'] !== 'gsuite' || !usesDirectory(config)) return undefined;
  const text = (name: string): string => {
    const value = settingOf(config, name) ?? '';
    if (typeof value !== 'string') throw invalid(`${name} must be a string`);
    return value.trim();
  };
  const depth = scalarAt(config, 'groups_recurse_max_depth');
  if (!/^\d*$/.test(depth)) throw invalid('groups_recurse_max_depth must be a non-negative integer');
  return {
    serviceAccount: text(SERVICE_ACCOUNT),
    admin: text('gsuite_admin_impersonate'),
    principal: text('impersonate_principal'),
    domain: text('domain'),
    depthMax: Number(depth),
    schemas: isOn(config, 'fetch_user_info') ? text('user_custom_schemas') : '',
  };
}

/** Returns the `gsuite_service_account` setting, which is secret. */
export function serviceAccountIn(config: Json): unknown {
  return settingOf(config, SERVICE_ACCOUNT);
}

/** Whether the setting holds the key itself. Otherwise it is a path, or empty. */
export function hasInlineKey({ serviceAccount }: Workspace): boolean {
  return serviceAccount.startsWith('{');
}

/** The settings without the secret, whichever provider they name. */
export function shownProvider(config: Json): Json {
  return Object.fromEntries(
    Object.entries(config).filter(([name]) => name.toLowerCase() !== SERVICE_ACCOUNT),
  );
}

/** Claims with the groups as a list, where the issuer writes them as one text. */
export function withGroupList(claims: Claims, groupsClaim: string, config: Json): Claims {
  const separator = PROVIDERS.get(config['provider'])?.separator;
  const groups = groupsClaim === '' ? undefined : claimAt(claims, groupsClaim);
  if (separator === undefined || typeof groups !== 'string') return claims;
  const list = groups.split(separator, JSON_KEYS_MAX + 1);
  if (list.length > JSON_KEYS_MAX)
    throw badRequest(`"${groupsClaim}" claim has more than ${JSON_KEYS_MAX} groups`);
  return withClaim(claims, groupsClaim, list);
}

/** Returns the names of the boolean settings that the configured provider supports. */
export function switchesOf(config: Json): readonly Switch[] {
  return PROVIDERS.get(config['provider'])?.switches ?? [];
}

/** Looks up a setting, ignoring the case of its name as Vault does. */
function settingOf(config: Json, name: string): unknown {
  return config[name] ?? Object.entries(config).find(([other]) => other.toLowerCase() === name)?.[1];
}

/** Returns a setting as text, because some clients can send only strings. */
function scalarAt(config: Json, name: string): string {
  const value = settingOf(config, name) ?? '';
  return typeof value === 'string' ? value : JSON.stringify(value);
}

function invalid(reason: string) {
  return badRequest(`invalid provider_config: ${reason}`);
}
