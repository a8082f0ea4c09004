/** The token settings of a role, user or configuration, as Vault stores them. */

import type { OldTokenField } from '../../../backends/auth/old-token-fields.ts';
import type { TokenParameters } from '../../../backends/auth/token-parameters.ts';
import type { Json } from '../../../model/logical/request.ts';
import type { ExportItem } from '../../contract/exporter.ts';
import { asDuration, fieldsOf, refused } from '../../contract/fields.ts';
import { Unconvertible } from '../../source/storage.ts';
import { aliasFieldsInPolicies } from './alias-templates.ts';
import { TOKEN_TYPES, type Twins } from './token-fields.ts';

type TokenSettings = {
  readonly token: TokenParameters;
  /** The deprecated fields that a read shows. */
  readonly oldNames?: readonly OldTokenField[] | undefined;
};

/** Marks a field as already exported by `storedTokenFields`, for use with `fieldsOf`. */
export const IN_TOKEN_FIELDS = { omitted: 'among the token fields' } as const;

/**
 * Returns the `token_*` fields in the stored form of Vault or OpenBao. `path` is the API path of the item, and `twins` has the
 * stored names of the deprecated fields.
 */
export async function storedTokenFields(
  item: ExportItem,
  path: string,
  { token, oldNames = [] }: TokenSettings,
  twins: Twins<OldTokenField> = {},
): Promise<Json> {
  const isVault = item.target.product === 'vault';
  const fields = fieldsOf(token, {
    ttlMs: asDuration('token_ttl'),
    maxTtlMs: asDuration('token_max_ttl'),
    explicitMaxTtlMs: asDuration('token_explicit_max_ttl'),
    periodMs: asDuration('token_period'),
    policies: 'token_policies',
    noDefaultPolicy: 'token_no_default_policy',
    boundCidrs: 'token_bound_cidrs',
    numUses: 'token_num_uses',
    type: (type) => ({ token_type: TOKEN_TYPES.indexOf(type) }),
    isIpBound: isVault
      ? refused('Vault has no token_strictly_bind_ip; replace it with token_bound_cidrs')
      : 'token_strictly_bind_ip',
    aliasCustomMetadata: isVault ? 'alias_metadata' : { omitted: 'checked below' },
  });
  if (!isVault && token.aliasCustomMetadata !== undefined) await dropAliasMetadata(item, path);
  const old = oldNames.flatMap((name) => (twins[name] ? [[twins[name], fields[`token_${name}`]]] : []));
  return { ...fields, ...Object.fromEntries(old) };
}

async function dropAliasMetadata(item: ExportItem, path: string): Promise<void> {
  if ((await aliasFieldsInPolicies(item)).some((field) => field.startsWith('custom_metadata.')))
    throw new Unconvertible(
      'OpenBao has no alias_metadata, and a policy template uses the custom metadata of the aliases of this mount; remove one of the two',
    );
  item.report(
    'note',
    'OpenBao has no alias_metadata: aliases keep their custom metadata, but new ones get none',
    path,
  );
}
