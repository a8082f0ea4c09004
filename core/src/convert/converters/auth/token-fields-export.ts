/** The token settings of a role, user or configuration, as Vault stores them. */

import type { TokenSettings } from '../../../backends/auth/old-token-fields.ts';
import { TOKEN_PARAMETERS, TOKEN_TYPES } from '../../../backends/auth/token-parameters.ts';
import type { Json } from '../../../model/logical/request.ts';
import type { ExportItem } from '../../contract/exporter.ts';
import { type Decisions, decisionsOf, fieldsOf, refused } from '../../contract/fields.ts';
import { Unconvertible } from '../../source/storage.ts';
import { aliasFieldsInPolicies } from './alias-templates.ts';
import type { Twins } from './token-fields.ts';

/** Like `fieldsOf`, for an item whose entry has token settings, which need no decisions. */
export async function fieldsWithToken<T extends Pick<TokenSettings, 'token'> & Partial<TokenSettings>>(
  item: ExportItem,
  { token, oldNames = [], ...own }: T,
  twins: Twins,
  decisions: NoInfer<Decisions<Omit<T, keyof TokenSettings>>>,
): Promise<Json> {
  const isVault = item.target.product === 'vault';
  const ownFields = fieldsOf<Omit<T, keyof TokenSettings>>(own, decisions);
  const fields = fieldsOf(token, {
    ...decisionsOf(TOKEN_PARAMETERS),
    type: (type) => ({ token_type: TOKEN_TYPES.indexOf(type) }),
    isIpBound: isVault
      ? refused('Vault has no token_strictly_bind_ip; replace it with token_bound_cidrs')
      : 'token_strictly_bind_ip',
    aliasCustomMetadata: isVault ? 'alias_metadata' : { omitted: 'checked below' },
  });
  if (!isVault && token.aliasCustomMetadata !== undefined) await dropAliasMetadata(item);
  const old = oldNames.flatMap((name) => (twins[name] ? [[twins[name], fields[`token_${name}`]]] : []));
  return { ...ownFields, ...fields, ...Object.fromEntries(old) };
}

async function dropAliasMetadata(item: ExportItem): Promise<void> {
  if ((await aliasFieldsInPolicies(item)).some((field) => field.startsWith('custom_metadata.')))
    throw new Unconvertible(
      'OpenBao has no alias_metadata, and a policy template uses the custom metadata of the aliases of this mount; remove one of the two',
    );
  item.report(
    'note',
    'OpenBao has no alias_metadata: aliases keep their custom metadata, but new ones get none',
  );
}
