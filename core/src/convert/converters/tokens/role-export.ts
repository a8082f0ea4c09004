/** Exports a token role to Vault or OpenBao. */
import { getRole } from '../../../backends/auth/token/role.ts';
import type { ExportItem } from '../../contract/exporter.ts';
import { asDuration, fieldsOf } from '../../contract/fields.ts';
import { TOKEN_TYPES } from '../system/mount-config.ts';
import { TOKEN_ROLES } from './role.ts';

export async function exportRole(item: ExportItem): Promise<void> {
  // While roles move to the shared keys, the entry of this item may not be the one in force.
  const role = await getRole(item.tx, item.name);
  if (role === undefined) return;
  const fields = fieldsOf(role, {
    name: 'name',
    allowedPolicies: 'allowed_policies',
    allowedPoliciesGlob: 'allowed_policies_glob',
    disallowedPolicies: 'disallowed_policies',
    disallowedPoliciesGlob: 'disallowed_policies_glob',
    allowedEntityAliases: 'allowed_entity_aliases',
    orphan: 'orphan',
    renewable: 'renewable',
    pathSuffix: 'path_suffix',
    type: (type) => ({ token_type: TOKEN_TYPES.lastIndexOf(type) }),
    periodMs: asDuration('token_period'),
    explicitMaxTtlMs: asDuration('token_explicit_max_ttl'),
    numUses: 'token_num_uses',
    noDefaultPolicy: 'token_no_default_policy',
    boundCidrs: 'token_bound_cidrs',
    old: (old) =>
      fieldsOf(old, {
        periodMs: asDuration('period'),
        explicitMaxTtlMs: asDuration('explicit_max_ttl'),
        boundCidrs: 'bound_cidrs',
      }),
  });
  item.put(TOKEN_ROLES + item.name, fields);
  item.verify(`roles/${item.name}`);
}
