/**
 * auth/<mount>/config/identity: which attribute of a login is the name of its entity alias, and which become the alias's
 * metadata.
 */
import { awsAuthIdentity } from '@holdfast/api/endpoints/aws-auth';
import { badRequest } from '../../../base/refusal.ts';
import { route } from '../../../model/logical/context.ts';
import { defaultsOf, rowsOf, SAME, shownFields, withGiven } from '../../../model/logical/field-table.ts';
import { type Grant, NO_CONTENT } from '../../../model/logical/request.ts';
import { getJson, putJson } from '../../../storage/barrier/json-entry.ts';
import type { ReadTx } from '../../../storage/barrier/store.ts';
import type { AuthType } from './role.ts';

export type IdentityConfig = typeof DEFAULTS;
type LoginAttributes = Readonly<Record<string, string>>;

export const IDENTITY_CONFIG = 'config/identity';

const DEFAULT_METADATA: readonly string[] = ['account_id', 'auth_type'];

const field = rowsOf(awsAuthIdentity.fields);

const aliasFields = (type: AuthType) => ({
  alias: field(`${type}_alias`, { vault: SAME, default: 'role_id', parse: (one) => checkedAlias(type, one) }),
  metadata: field(`${type}_metadata`, {
    default: DEFAULT_METADATA,
    parse: (names) => checkedMetadata(type, names),
  }),
});

export const IDENTITY_FIELDS = { iam: aliasFields('iam'), ec2: aliasFields('ec2') };

const DEFAULTS = defaultsOf(IDENTITY_FIELDS);

/** The metadata fields that can be selected. Vault accepts `inferred_hostname`, and never fills it. */
const AVAILABLE: { readonly [type in AuthType]: readonly string[] } = {
  iam: [
    ...DEFAULT_METADATA,
    ...['canonical_arn', 'client_arn', 'client_user_id'],
    ...['inferred_aws_region', 'inferred_entity_id', 'inferred_entity_type', 'inferred_hostname'],
  ],
  ec2: [...DEFAULT_METADATA, 'ami_id', 'instance_id', 'region'],
};

/** Builds the entity alias of a login. `names` gives the alias name for each configurable choice. */
export async function aliasOf(
  view: ReadTx,
  type: AuthType,
  names: LoginAttributes,
  facts: LoginAttributes,
): Promise<Required<NonNullable<Grant['alias']>>> {
  const { alias, metadata } = (await getConfig(view))[type];
  const chosen = Object.entries({ ...facts, auth_type: type }).filter(([name]) => metadata.includes(name));
  return { name: names[alias] ?? '', metadata: Object.fromEntries(chosen) };
}

export const identityRoute = route(awsAuthIdentity, {
  read: async ({ view }) => ({ data: shownFields(IDENTITY_FIELDS, await getConfig(view)) }),
  async update({ view, fields }) {
    putJson(view, IDENTITY_CONFIG, withGiven(IDENTITY_FIELDS, await getConfig(view), { fields }));
    return NO_CONTENT;
  },
});

async function getConfig(view: ReadTx): Promise<IdentityConfig> {
  return (await getJson<IdentityConfig>(view, IDENTITY_CONFIG)) ?? DEFAULTS;
}

function checkedAlias(type: AuthType, given: string): string {
  const choices: readonly string[] = awsAuthIdentity.fields[`${type}_alias`].choices;
  if (choices.includes(given)) return given;
  throw badRequest(`${type}_alias of "${given}" not in set of allowed values: [${choices.join(' ')}]`);
}

function checkedMetadata(type: AuthType, given: readonly string[]): readonly string[] {
  const names = [...new Set(given.filter(Boolean).map((name) => name.toLowerCase()))].sort();
  if (names.join() === 'default') return DEFAULT_METADATA;
  if (names.includes('default')) {
    const shown = names.map((name) => `"${name}"`).join(' ');
    throw badRequest(`[${shown}] contains default - default can't be used in combination with other fields`);
  }
  if (names.every((name) => AVAILABLE[type].includes(name))) return names;
  throw badRequest(
    `"${names.join(', ')}" contains an unavailable field, please select from "${AVAILABLE[type].join(', ')}"`,
  );
}
