/** A role as it is stored, and the rules that it has to meet. */
import { AWS_CREDENTIAL_TYPES, awsRole } from '@holdfast/api/endpoints/aws';
import { type Entry, rowsOf, SAME } from '../../../model/logical/field-table.ts';
import { getFrozenJson, putJson } from '../../../storage/barrier/json-entry.ts';
import type { ReadTx, Tx } from '../../../storage/barrier/store.ts';

const field = rowsOf(awsRole.fields);
const TEXT = { vault: SAME, optional: true, default: '' } as const;
// No write stores the null, so the role's type must not include it.
const ITEMS = { ...TEXT, default: null as unknown };
const TTL = { ...TEXT, default: 0 };

/** A field that was never given is absent, and only a read shows its default. A write adds fields at the end. */
export const ROLE_FIELDS = {
  policy_document: field('policy_document', TEXT),
  user_path: field('user_path', TEXT),
  permissions_boundary_arn: field('permissions_boundary_arn', TEXT),
  external_id: field('external_id', TEXT),
  mfa_serial_number: field('mfa_serial_number', TEXT),
  policy_arns: field('policy_arns', ITEMS),
  role_arns: field('role_arns', ITEMS),
  iam_groups: field('iam_groups', ITEMS),
  iam_tags: field('iam_tags', ITEMS),
  session_tags: field('session_tags', ITEMS),
  default_sts_ttl: field('default_sts_ttl', TTL),
  max_sts_ttl: field('max_sts_ttl', TTL),
};

export type Role = Entry<typeof ROLE_FIELDS> & {
  /** The credential types. There is one, except for a role written with the deprecated `policy`. */
  readonly types: readonly string[];
  /** Marks a converted legacy role until it is next written: only creds/ issues its users, and only sts/ its sessions. */
  readonly hasOnePath?: boolean;
};

export const ROLES = 'role/';

export function getRole(view: ReadTx, name: string): Promise<Role | undefined> {
  return getFrozenJson(view, ROLES + name);
}

export function putRole(view: Tx, name: string, role: Role): void {
  putJson(view, ROLES + name, role);
}

/** Returns the role's validation errors, with Vault's messages where Vault has the rule. */
export function validationErrors(role: Role): readonly string[] {
  const { types, default_sts_ttl: ttlMs = 0, max_sts_ttl: maxTtlMs = 0, user_path: path } = role;
  const is = (...wanted: string[]) => types.some((type) => wanted.includes(type));
  const has = (...names: (keyof Role)[]) => names.some((name) => Object.keys(role[name] ?? '').length > 0);
  const isSts = is('assumed_role', 'federation_token', 'session_token');
  const onlySts =
    'parameter only valid for assumed_role, federation_token, and session_token credential types';
  const onlyFor = (name: keyof Role, type: string) =>
    has(name) && !is(type) && `cannot supply ${name} when credential_type isn't ${type}`;
  const boundary = role.permissions_boundary_arn && boundaryError(role.permissions_boundary_arn);
  return [
    types.length === 0 && 'did not supply credential_type',
    ...types.map(
      (type) =>
        !AWS_CREDENTIAL_TYPES.some((known) => known === type) && `unrecognized credential type: ${type}`,
    ),
    ttlMs !== 0 && !isSts && `default_sts_ttl ${onlySts}`,
    maxTtlMs !== 0 && !isSts && `max_sts_ttl ${onlySts}`,
    maxTtlMs > 0 &&
      ttlMs > maxTtlMs &&
      '"default_sts_ttl" value must be less than or equal to "max_sts_ttl" value',
    path && !is('iam_user') && 'user_path parameter only valid for iam_user credential type',
    path &&
      !/^\/(?:[!-~]{0,510}\/)?$/.test(path) &&
      'the specified value for user_path is invalid. It must begin and end with a slash, and have no spaces',
    onlyFor('permissions_boundary_arn', 'iam_user'),
    boundary && `invalid permissions_boundary_arn parameter: ${boundary}`,
    is('session_token') &&
      has('policy_document', 'policy_arns', 'role_arns', 'iam_groups') &&
      'cannot supply a policy or role when using credential_type session_token',
    onlyFor('role_arns', 'assumed_role'),
    onlyFor('session_tags', 'assumed_role'),
    onlyFor('external_id', 'assumed_role'),
  ].filter((problem): problem is string => Boolean(problem));
}

/**
 * Returns the error for an MFA device that the credential type cannot use. Vault stores such a role and ignores the device.
 * Terraform writes such roles, so they fail only when they are used.
 */
export function mfaError({ mfa_serial_number }: Role, type: string | undefined): string | undefined {
  if (!mfa_serial_number || type === 'session_token' || type === 'assumed_role') return undefined;
  return `AWS checks no MFA code for credential_type ${type}: the role generates nothing until mfa_serial_number is empty`;
}

function boundaryError(arn: string): string | undefined {
  const [prefix, , service, , , ...resource] = arn.split(':');
  if (prefix !== 'arn') return 'arn: invalid prefix';
  if (resource.length === 0) return 'arn: not enough sections';
  if (service !== 'iam') return `expected a service of iam but got ${service}`;
  if (!resource[0]?.startsWith('policy/'))
    return `expected a resource type of policy but got ${resource.join(':')}`;
  return undefined;
}
