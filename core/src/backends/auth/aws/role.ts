/** A role as it is stored: `role/<name>`. */

import { awsAuthRole } from '@holdfast/api/endpoints/aws-auth';
import { isIdentifier } from '../../../base/identifier.ts';
import { computed, type Entry, rowsOf, SAME } from '../../../model/logical/field-table.ts';
import { getJson, putJson } from '../../../storage/barrier/json-entry.ts';
import type { ReadTx, Tx } from '../../../storage/barrier/store.ts';
import type { TokenSettings } from '../old-token-fields.ts';

export type AuthType = 'iam' | 'ec2';

const field = rowsOf(awsAuthRole.fields);

/** The lists that an instance must match. An empty one admits all. */
const BOUNDS = {
  bound_account_id: bound('bound_account_id'),
  bound_region: bound('bound_region'),
  bound_ami_id: bound('bound_ami_id'),
  bound_iam_instance_profile_arn: bound('bound_iam_instance_profile_arn'),
  bound_iam_role_arn: bound('bound_iam_role_arn'),
  bound_ec2_instance_id: bound('bound_ec2_instance_id'),
  bound_vpc_id: bound('bound_vpc_id'),
  bound_subnet_id: bound('bound_subnet_id'),
};

export const ROLE_FIELDS = {
  ...BOUNDS,
  /** Names the entity alias by default. */
  id: computed<string>(),
  authType: computed<AuthType>(),
  boundPrincipalArns: bound('bound_iam_principal_arn'),
  /** If `resolvesIds`, the unique IDs that the ARNs without a wildcard had when they were written. */
  boundPrincipalIds: computed<readonly string[]>(),
  resolvesIds: field('resolve_aws_unique_ids', { vault: SAME, default: true }),
  /** The region in which the instance of an IAM login is looked up. Empty when none is inferred. */
  inferredRegion: field('inferred_aws_region', { vault: SAME }),
  /** Empty when the role has no role tags. */
  tagKey: field('role_tag', { vault: SAME }),
  /** Signs role tags. Secret. */
  hmacKey: computed<string>(),
  allowMigration: field('allow_instance_migration', { vault: SAME }),
  isSingleLogin: field('disallow_reauthentication', { vault: SAME }),
};

export type InstanceBounds = Entry<typeof BOUNDS>;
export type Role = Entry<typeof ROLE_FIELDS> & TokenSettings;

// The object has no other keys.
export const INSTANCE_BOUNDS = Object.keys(BOUNDS) as readonly (keyof InstanceBounds)[];
export const ROLES = 'role/';

/** Returns the role, or undefined. `name` may be any string. */
export async function getRole(view: ReadTx, name: string): Promise<Role | undefined> {
  return isIdentifier(name) ? getJson<Role>(view, ROLES + name.toLowerCase()) : undefined;
}

export function putRole(view: Tx, name: string, role: Role): void {
  putJson(view, ROLES + name.toLowerCase(), role);
}

function bound(name: keyof typeof awsAuthRole.fields & `bound_${string}`) {
  return field(name, { vault: `${name}_list`, parse: (list): readonly string[] => list.filter(Boolean) });
}
