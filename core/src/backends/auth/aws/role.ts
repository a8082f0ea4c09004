/** A role as it is stored: `role/<name>`. */

import { isIdentifier } from '../../../base/identifier.ts';
import { getJson, putJson } from '../../../storage/barrier/json-entry.ts';
import type { ReadTx, Tx } from '../../../storage/barrier/store.ts';
import type { OldTokenField } from '../old-token-fields.ts';
import type { TokenParameters } from '../token-parameters.ts';

export type AuthType = 'iam' | 'ec2';

/** The lists that an instance must match, by their names in the API. An empty one admits all. */
export const INSTANCE_BOUNDS = [
  'bound_account_id',
  'bound_region',
  'bound_ami_id',
  'bound_iam_instance_profile_arn',
  'bound_iam_role_arn',
  'bound_ec2_instance_id',
  'bound_vpc_id',
  'bound_subnet_id',
] as const;

export type InstanceBounds = { readonly [name in (typeof INSTANCE_BOUNDS)[number]]: readonly string[] };

export type Role = InstanceBounds & {
  /** Names the entity alias by default. */
  readonly id: string;
  readonly authType: AuthType;
  readonly boundPrincipalArns: readonly string[];
  /** If `resolvesIds`, the unique IDs that the ARNs without a wildcard had when they were written. */
  readonly boundPrincipalIds: readonly string[];
  readonly resolvesIds: boolean;
  /** The region in which the instance of an IAM login is looked up. Empty when none is inferred. */
  readonly inferredRegion: string;
  /** Empty when the role has no role tags. */
  readonly tagKey: string;
  /** Signs role tags. Secret. */
  readonly hmacKey: string;
  readonly allowMigration: boolean;
  readonly isSingleLogin: boolean;
  readonly token: TokenParameters;
  readonly oldNames: readonly OldTokenField[];
};

export const ROLES = 'role/';

/** Returns the role, or undefined. `name` may be any string. */
export async function getRole(view: ReadTx, name: string): Promise<Role | undefined> {
  return isIdentifier(name) ? getJson<Role>(view, ROLES + name.toLowerCase()) : undefined;
}

export function putRole(view: Tx, name: string, role: Role): void {
  putJson(view, ROLES + name.toLowerCase(), role);
}
