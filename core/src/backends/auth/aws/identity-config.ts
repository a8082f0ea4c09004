/**
 * auth/<mount>/config/identity: which attribute of a login is the name of its entity alias, and which become the alias's
 * metadata.
 */
import { awsAuthIdentity } from '@holdfast/api/endpoints/aws-auth';
import { badRequest } from '../../../base/refusal.ts';
import { route } from '../../../model/logical/context.ts';
import { type Grant, NO_CONTENT } from '../../../model/logical/request.ts';
import { getJson, putJson } from '../../../storage/barrier/json-entry.ts';
import type { ReadTx } from '../../../storage/barrier/store.ts';
import type { AuthType } from './role.ts';

export type AliasSettings = { readonly alias: string; readonly metadata: readonly string[] };
export type IdentityConfig = { readonly [type in AuthType]: AliasSettings };
type LoginAttributes = Readonly<Record<string, string>>;

export const IDENTITY_CONFIG = 'config/identity';

const DEFAULT: AliasSettings = { alias: 'role_id', metadata: ['account_id', 'auth_type'] };

/** The metadata fields that can be selected. Vault accepts `inferred_hostname`, and never fills it. */
const AVAILABLE: { readonly [type in AuthType]: readonly string[] } = {
  iam: [
    ...DEFAULT.metadata,
    ...['canonical_arn', 'client_arn', 'client_user_id'],
    ...['inferred_aws_region', 'inferred_entity_id', 'inferred_entity_type', 'inferred_hostname'],
  ],
  ec2: [...DEFAULT.metadata, 'ami_id', 'instance_id', 'region'],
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
  async read({ view }) {
    const { iam, ec2 } = await getConfig(view);
    return {
      data: {
        iam_alias: iam.alias,
        iam_metadata: iam.metadata,
        ec2_alias: ec2.alias,
        ec2_metadata: ec2.metadata,
      },
    };
  },
  async update({ view, fields }) {
    const before = await getConfig(view);
    const after = (type: AuthType): AliasSettings => ({
      alias: checkedAlias(type, fields[`${type}_alias`] ?? before[type].alias),
      metadata: checkedMetadata(type, fields[`${type}_metadata`] ?? before[type].metadata),
    });
    putJson(view, IDENTITY_CONFIG, { iam: after('iam'), ec2: after('ec2') });
    return NO_CONTENT;
  },
});

async function getConfig(view: ReadTx): Promise<IdentityConfig> {
  return (await getJson<IdentityConfig>(view, IDENTITY_CONFIG)) ?? { iam: DEFAULT, ec2: DEFAULT };
}

function checkedAlias(type: AuthType, given: string): string {
  const choices: readonly string[] = awsAuthIdentity.fields[`${type}_alias`].choices;
  if (choices.includes(given)) return given;
  throw badRequest(`${type}_alias of "${given}" not in set of allowed values: [${choices.join(' ')}]`);
}

function checkedMetadata(type: AuthType, given: readonly string[]): readonly string[] {
  const names = [...new Set(given.filter(Boolean).map((name) => name.toLowerCase()))].sort();
  if (names.join() === 'default') return DEFAULT.metadata;
  if (names.includes('default')) {
    const shown = names.map((name) => `"${name}"`).join(' ');
    throw badRequest(`[${shown}] contains default - default can't be used in combination with other fields`);
  }
  if (names.every((name) => AVAILABLE[type].includes(name))) return names;
  throw badRequest(
    `"${names.join(', ')}" contains an unavailable field, please select from "${AVAILABLE[type].join(', ')}"`,
  );
}
