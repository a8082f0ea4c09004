/**
 * Converts a role of the aws auth method from Vault, and applies the upgrades that Vault makes when it reads one. Version 0 had
 * one value for each constraint, version 1 still matched the ARNs of an instance by prefix, and version 2 had no role ID.
 */
import { isWildcard } from '../../../backends/auth/aws/arn.ts';
import { INSTANCE_BOUNDS } from '../../../backends/auth/aws/role.ts';
import { uuid } from '../../../base/ids.ts';
import { pathInNamespace } from '../../../model/mounts/mount.ts';
import type { Item } from '../../contract/converter.ts';
import { Unconvertible } from '../../source/storage.ts';
import type { Stored } from '../../source/stored.ts';
import { tokenFields } from './token-fields.ts';

export const VERSION_MAX = 3;
const BOUNDS = [...INSTANCE_BOUNDS, 'bound_iam_principal_arn', 'bound_iam_principal_id'] as const;
/** The stored names of the deprecated token fields. */
export const TWINS = { policies: 'policies', ttl: 'ttl', max_ttl: 'max_ttl', period: 'period' };

type Bounds = Record<(typeof BOUNDS)[number], readonly string[]>;

export async function convertRole(item: Item): Promise<void> {
  if ((await item.source.get('config/client')) !== undefined && item.isExcluded('config/client'))
    throw new Unconvertible(
      "without config/client it would require no iam_server_id_header_value, and use this server's own AWS credentials",
    );
  const stored = item.stored();
  const version = stored.number('version');
  if (version > VERSION_MAX) throw new Unconvertible('it is stored in a newer format than Holdfast reads');
  const bounds = boundsOf(stored, version);
  const resolvesIds = stored.flag('resolve_aws_unique_ids');
  if (
    resolvesIds &&
    bounds.bound_iam_principal_id.length === 0 &&
    !bounds.bound_iam_principal_arn.every(isWildcard)
  )
    item.note(
      `role/${item.name}`,
      'its principals have no unique IDs, and cannot log in until bound_iam_principal_arn is written again',
    );
  await item.write('/sys/import/aws-role', {
    ...bounds,
    role_id: stored.text('role_id') || uuid(item.env.entropy),
    auth_type: stored.text('auth_type') || 'ec2',
    resolve_aws_unique_ids: resolvesIds,
    ...tokenFields(stored, TWINS),
    ...stored.rest(),
    mount: pathInNamespace(item.mount),
    name: item.name,
  });
}

function boundsOf(stored: Stored, version: number): Bounds {
  const lists = BOUNDS.map((name) => {
    const [single, list] = [stored.text(name), stored.texts(`${name}_list`)];
    // A write drops empty values, and a constraint without values admits everything.
    if (list.length > 0 && !list.some(Boolean)) throw new Unconvertible(`${name} has only empty values`);
    return [name, version === 0 && single !== '' ? [single] : list];
  });
  const bounds: Bounds = Object.fromEntries(lists);
  if (version === 0 && bounds.bound_iam_role_arn[0]?.includes(':instance-profile/')) {
    bounds.bound_iam_instance_profile_arn = bounds.bound_iam_role_arn;
    bounds.bound_iam_role_arn = [];
  }
  if (version <= 1) {
    for (const name of ['bound_iam_role_arn', 'bound_iam_instance_profile_arn'] as const)
      bounds[name] = bounds[name].map((arn) => `${arn}*`);
  }
  return bounds;
}
