/**
 * The login data that a token of the aws auth method stores for its renewals. A token that lacks any of it is not renewed, as in
 * Vault.
 */
import { parseArn } from '../../../backends/auth/aws/arn.ts';
import type { Ec2Login } from '../../../backends/auth/aws/ec2-login.ts';
import type { IamLogin } from '../../../backends/auth/aws/iam-login.ts';
import { parseDuration, ZERO_TIME } from '../../../base/time.ts';
import { effectiveMaxTtlMs } from '../../../model/mounts/config.ts';
import type { Converter, Item } from '../../contract/converter.ts';

type Facts = Readonly<Record<string, string>>;

/** The fields of the token's `internal_data`. Older versions have them only in the metadata. */
const INTERNAL = [
  ...['role_name', 'role_id', 'canonical_arn', 'client_user_id', 'inferred_entity_id', 'inferred_aws_region'],
  ...['account_id', 'instance_id', 'region'],
];

/** Converts the login data of a Vault token to Holdfast's. Returns undefined if a part is missing. */
export const awsLogin: NonNullable<Converter['login']> = async (item, { internal, metadata }) => {
  const known = INTERNAL.filter((name) => internal.has(name)).map((name) => [name, internal.text(name)]);
  const facts: Facts = { ...metadata, ...Object.fromEntries(known) };
  return facts['canonical_arn'] === undefined ? ec2Login(item, facts) : iamLogin(facts);
};

function iamLogin(facts: Facts): IamLogin | undefined {
  const {
    role_name: roleName,
    canonical_arn: canonical = '',
    client_arn: full,
    client_user_id: uniqueId = '',
  } = facts;
  const arn = full ?? canonical;
  const parsed = parseArn(arn);
  if (!roleName || typeof parsed === 'string') return undefined;
  const session = facts['inferred_entity_id'] || parsed.session;
  const principal = { ...parsed, arn, uniqueId, session, ...(full === undefined && { isCanonical: true }) };
  return { type: 'iam', roleName, principal };
}

function ec2Login({ mount, config }: Item, facts: Facts): Ec2Login | undefined {
  const {
    role: roleName,
    instance_id: instanceId,
    account_id: accountId,
    region,
    ami_id: imageId = '',
  } = facts;
  const tagMaxTtlMs = parseDuration(facts['role_tag_max_ttl']);
  if (!roleName || !instanceId || !accountId || !region || tagMaxTtlMs === undefined) return undefined;
  return {
    type: 'ec2',
    roleName,
    // A renewal reads the image from EC2, and needs the time only to wait for an instance that has just started.
    document: { instanceId, accountId, region, imageId, pendingTime: ZERO_TIME },
    tagMaxTtlMs,
    leaseMaxMs: effectiveMaxTtlMs(mount, config.maxLeaseTtlMs),
  };
}
