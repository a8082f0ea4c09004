/** Derives the form layout for a user, role or configuration of an auth method from the endpoint's declaration. Pure. */
import type { Endpoint } from '@holdfast/api';
import { type FieldGroup, groupsOf } from '../../forms/groups.ts';
import { formFields } from '../../forms/model.ts';

export type Layout = {
  readonly fields: readonly string[];
  readonly groups: readonly FieldGroup[];
  readonly help: Readonly<Record<string, string>>;
};

/**
 * Fields without which no login works. They are not declared as required, because a user may have a hash instead of a password,
 * and a role can be updated in part.
 */
const NEEDED: ReadonlySet<string> = new Set(['password', 'user_claim', 'organization']);

/** Returns the endpoint's fields that the form requires although the API does not. */
export function neededFor(endpoint: Endpoint): readonly string[] {
  return Object.keys(endpoint.fields).filter((name) => NEEDED.has(name));
}

/** The fields that the server defaults to true. */
export const FIRST_VALUES: Readonly<Record<string, boolean>> = {
  bind_secret_id: true,
  namespace_in_state: true,
  resolve_aws_unique_ids: true,
};

/** The local callback URL on which Vault's CLI listens during an OIDC login. */
const CLI_REDIRECT_URI = 'http://localhost:8250/oidc/callback';

/**
 * Returns the initial values for a new role or user. JWT and OIDC roles differ in how users log in. `redirectUri` is that of
 * logins in this UI.
 */
export function firstValues(type: string, redirectUri: string): Readonly<Record<string, unknown>> {
  return {
    ...FIRST_VALUES,
    ...(type === 'jwt' && { role_type: 'jwt' }),
    ...(type === 'oidc' && { role_type: 'oidc', allowed_redirect_uris: [redirectUri, CLI_REDIRECT_URI] }),
  };
}

/** Fields that can be set only when a role is created. Its page shows the ID separately. */
const NEW_ONLY: ReadonlySet<string> = new Set(['role_id', 'local_secret_ids']);

/**
 * Returns the layout of an endpoint's form. For an existing item, `emptySecretHelp` is the help text that says what happens if a secret
 * field is left empty. For a new item it is undefined.
 */
export function layoutOf(endpoint: Endpoint, emptySecretHelp?: string): Layout {
  const shown = formFields(endpoint).filter(
    ({ name }) => emptySecretHelp === undefined || !NEW_ONLY.has(name),
  );
  const fields = shown.map(({ name }) => name);
  const secrets = shown.filter(({ field }) => field.sensitive === true && emptySecretHelp !== undefined);
  return {
    fields,
    groups: groupsOf(fields),
    help: Object.fromEntries(
      secrets.map(({ name, field }) => [name, `${field.description} ${emptySecretHelp}`]),
    ),
  };
}

type Values = Readonly<Record<string, unknown>>;

/**
 * Drops `organization_id` if it is unchanged, so that the server looks it up. Otherwise a new GitHub organization would keep the
 * old ID, and go on admitting the old organization.
 */
export function withoutStaleId(values: Values, stored: Values): Values {
  const { organization_id: id, ...others } = values;
  return id === stored['organization_id'] ? others : values;
}
