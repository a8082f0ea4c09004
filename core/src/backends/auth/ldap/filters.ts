/** userfilter and groupfilter. Values are escaped before a template sees them. */

import type { Env } from '../../../base/env.ts';
import { encodeFilter, FilterError } from '../../../base/ldap-filter.ts';
import { badRequest } from '../../../base/refusal.ts';
import { render } from '../../accounts/names/template.ts';
import { TemplateError } from '../../accounts/names/template-syntax.ts';
import { DEFAULT_SETTINGS, type Settings } from '../../directory/connection.ts';
import { escapeFilterValue } from '../../directory/names.ts';

/** Long enough for a filter that lists hundreds of groups. */
const FILTER_LENGTH_MAX = 65_536;

export function userAttribute({ userattr }: Settings): string {
  return userattr || DEFAULT_SETTINGS.userattr;
}

/**
 * Renders the search filter for the user `name`. With an upndomain the template gets the user principal name, as in Vault.
 * Refusal 400 for a template that fails.
 */
export function userFilter(env: Env, settings: Settings, name: string): string {
  const { upndomain, userfilter } = settings;
  const variables =
    upndomain === ''
      ? { UserAttr: userAttribute(settings), Username: name }
      : { UserAttr: 'userPrincipalName', Username: `${name}@${upndomain}` };
  return rendered(env, 'userfilter', userfilter || DEFAULT_SETTINGS.userfilter, variables);
}

export function groupFilter(env: Env, { groupfilter }: Settings, name: string, dn: string): string {
  return rendered(env, 'groupfilter', groupfilter || DEFAULT_SETTINGS.groupfilter, {
    Username: name,
    UserDN: dn,
  });
}

/** Refusal 400 for a filter that no login could use. One that is stored already does not block other changes. */
export function checkFilters(env: Env, settings: Settings, before: Settings | undefined): void {
  for (const [field, filter] of [
    ['userfilter', userFilter(env, settings, 'name')],
    ['groupfilter', groupFilter(env, settings, 'name', 'cn=name')],
  ] as const) {
    try {
      if (settings[field] !== before?.[field]) encodeFilter(filter);
    } catch (error) {
      throw error instanceof FilterError ? badRequest(`invalid ${field}: ${error.message}`) : error;
    }
  }
}

/** The attributes that a filter compares with a value. */
export function attributesIn(filter: string): readonly string[] {
  return [...filter.matchAll(/(?:^|\()([a-z][\w-]*)(?:~?=|:)/gi)].flatMap(([, name]) => name ?? []);
}

function rendered(
  { clock, crypto }: Env,
  field: string,
  template: string,
  values: Readonly<Record<string, string>>,
) {
  const variables = Object.fromEntries(
    Object.entries(values).map(([name, value]) => [name, escapeFilterValue(value)]),
  );
  const random = () => {
    throw new TemplateError('a filter has no random values');
  };
  try {
    return render(template, {
      variables,
      crypto,
      now: clock.now(),
      random,
      uuid: random,
      lengthMax: FILTER_LENGTH_MAX,
    });
  } catch (error) {
    throw error instanceof TemplateError ? badRequest(`invalid ${field}: ${error.message}`) : error;
  }
}
