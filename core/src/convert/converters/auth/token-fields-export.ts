/** The token settings of a role, user or configuration, as Vault stores them. */

import type { OldTokenField } from '../../../backends/auth/old-token-fields.ts';
import type { TokenParameters } from '../../../backends/auth/token-parameters.ts';
import { paceOf } from '../../../base/pace.ts';
import type { Json } from '../../../model/logical/request.ts';
import { POLICY_PREFIX, type PolicyEntry } from '../../../model/policy/policies.ts';
import { getJson } from '../../../storage/barrier/json-entry.ts';
import { eachKey } from '../../../storage/barrier/listing.ts';
import type { ExportItem } from '../../contract/exporter.ts';
import { asDuration, fieldsOf, refused } from '../../contract/fields.ts';
import { Unconvertible } from '../../source/storage.ts';
import { TOKEN_TYPES, type Twins } from './token-fields.ts';

type TokenSettings = {
  readonly token: TokenParameters;
  /** The deprecated fields that a read shows. */
  readonly oldNames?: readonly OldTokenField[] | undefined;
};

/** The decision for the fields that `storedTokenFields` has exported. */
export const IN_TOKEN_FIELDS = { omitted: 'among the token fields' } as const;

const PAGE_KEYS = 64;
const ALIAS_TEMPLATE = /identity\.entity\.aliases\.([^.\s]+)\.custom_metadata/g;

/** `path` is the API path of the item. */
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

/** A templated rule is skipped for an alias that lacks the value, and that may be a denial. */
async function dropAliasMetadata(item: ExportItem, path: string): Promise<void> {
  if ((await accessorsInPolicies(item)).has(item.mount.entry.accessor))
    throw new Unconvertible(
      'OpenBao has no alias_metadata, and a policy template uses the custom metadata of the aliases of this mount; remove one of the two',
    );
  item.note(path, 'OpenBao has no alias_metadata: aliases keep their custom metadata, but new ones get none');
}

/** The auth methods whose custom alias metadata a policy of any namespace refers to. */
async function accessorsInPolicies(item: ExportItem): Promise<ReadonlySet<string>> {
  const systems = item.namespaces().flatMap((namespace) => item.mountOf('sys', namespace) ?? []);
  const root = await item.at(systems[0] ?? item.mount);
  return root.once('accessors in alias templates', async () => {
    const accessors = new Set<string>();
    const pace = paceOf(item.env);
    for (const system of systems) {
      const { tx } = await item.at(system);
      for await (const key of eachKey(tx, POLICY_PREFIX, PAGE_KEYS)) {
        const { policy = '' } = (await getJson<PolicyEntry>(tx, key)) ?? {};
        for (const [, accessor = ''] of policy.matchAll(ALIAS_TEMPLATE)) accessors.add(accessor);
        await pace();
      }
    }
    return accessors;
  });
}
