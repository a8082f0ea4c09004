/**
 * Converts token roles from Vault or OpenBao. They are stored directly, because Vault serves combinations that it would refuse to
 * write today.
 */
import { putRole, ROLE_FIELDS } from '../../../backends/auth/token/role.ts';
import type { Item } from '../../contract/converter.ts';
import { entryOf } from '../../contract/fields.ts';
import { tokenSettings } from '../auth/token-fields.ts';

export const TOKEN_ROLES = 'sys/token/roles/';

export async function convertRole(item: Item): Promise<void> {
  const stored = item.stored().ignore('name');
  // The token store applies no `token_ttl`, `token_max_ttl` or `token_policies`.
  const { token, oldNames } = tokenSettings(stored, { period: 'period', bound_cidrs: 'bound_cidrs' });
  const oldMaxTtlMs = stored.ms('explicit_max_ttl');
  const role = entryOf(ROLE_FIELDS, stored, {
    type: token.type === 'default' ? 'default-service' : token.type,
    periodMs: token.periodMs,
    explicitMaxTtlMs: token.explicitMaxTtlMs || oldMaxTtlMs,
    boundCidrs: token.boundCidrs,
    old: {
      periodMs: oldNames.includes('period') ? token.periodMs : 0,
      explicitMaxTtlMs: oldMaxTtlMs,
      boundCidrs: oldNames.includes('bound_cidrs') ? token.boundCidrs : [],
    },
  });
  await putRole(item.tx, { name: item.name, ...role });
}
