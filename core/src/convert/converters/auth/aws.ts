/**
 * Converts an aws auth mount from Vault or OpenBao. Entries of its identity access list and role tag deny list apply until a tidy
 * removes them, so the expired ones are converted too.
 */

import { parseArn } from '../../../backends/auth/aws/arn.ts';
import { decodeTag } from '../../../backends/auth/aws/deny-list.ts';
import type { Ec2Login } from '../../../backends/auth/aws/ec2-login.ts';
import type { IamLogin } from '../../../backends/auth/aws/iam-login.ts';
import { parseDuration, ZERO_TIME } from '../../../base/time.ts';
import type { Json } from '../../../model/logical/request.ts';
import { effectiveMaxTtlMs } from '../../../model/mounts/config.ts';
import { pathInNamespace } from '../../../model/mounts/mount.ts';
import type { Converter, Item } from '../../contract/converter.ts';
import type { Stored } from '../../source/stored.ts';
import { writeSection } from '../engines/entries.ts';
import { convertRole } from './aws-role.ts';
import { rotationFields } from './rotation-fields.ts';

type Facts = Readonly<Record<string, string>>;

/** The fields of the token's `internal_data`. Older versions have them only in the metadata. */
const INTERNAL = [
  ...['role_name', 'role_id', 'canonical_arn', 'client_user_id', 'inferred_entity_id', 'inferred_aws_region'],
  ...['account_id', 'instance_id', 'region'],
];

/** Converts the login data of a Vault token to Holdfast's. A token that lacks a part gets none, and is not renewed, as in Vault. */
const awsLogin: NonNullable<Converter['login']> = async (item, { internal, metadata }) => {
  const known = INTERNAL.filter((name) => internal.has(name)).map((name) => [name, internal.text(name)]);
  const facts: Facts = { ...metadata, ...Object.fromEntries(known) };
  return facts['canonical_arn'] === undefined ? ec2Login(item, facts) : iamLogin(facts);
};

/** Vault stores the two lists under their former names. */
export const STORED = {
  accessList: 'whitelist/identity/',
  accessTidy: 'config/tidy/identity-whitelist',
  denyList: 'blacklist/roletag/',
  denyTidy: 'config/tidy/roletag-blacklist',
} as const;

export const awsAuthConverter: Converter = {
  sections: () => [
    writeSection('config/client', 'config/client', clientFields),
    {
      ...writeSection('config/identity', 'config/identity', identityFields),
      ifExcluded:
        'aliases are named by role ID, so a login may get a new entity, without the restrictions of its former one',
    },
    writeSection('config/certificate/', 'config/certificate/'),
    writeSection('config/sts/', 'config/sts/'),
    writeSection(STORED.accessTidy, 'config/tidy/identity-accesslist'),
    writeSection(STORED.denyTidy, 'config/tidy/roletag-denylist'),
    { entries: 'config/version', skipped: 'each role has its own version' },
    { entries: 'role/', path: 'role/', convert: convertRole },
    { entries: STORED.accessList, path: 'identity-accesslist/', convert: convertInstance },
    { entries: STORED.denyList, path: 'roletag-denylist/', convert: convertDeniedTag },
  ],
  login: awsLogin,
};

function clientFields(stored: Stored): Json {
  return {
    max_retries: stored.number('max_retries'),
    identity_token_ttl: stored.seconds('identity_token_ttl'),
    ...rotationFields(stored),
    ...stored.rest(),
  };
}

function identityFields(stored: Stored): Json {
  const fieldsOf = (type: 'iam' | 'ec2') => {
    const chosen = stored.object(`${type}_auth_metadata_handler`);
    return {
      [`${type}_alias`]: stored.text(`${type}_alias`) || 'role_id',
      [`${type}_metadata`]: chosen.has('auth_metadata') ? chosen.texts('auth_metadata') : ['default'],
    };
  };
  return { ...fieldsOf('iam'), ...fieldsOf('ec2') };
}

async function convertInstance(item: Item): Promise<void> {
  const identifyingFields = { mount: pathInNamespace(item.mount), instance_id: item.name };
  await item.write('/sys/import/aws-instance', { ...item.stored().rest(), ...identifyingFields });
}

async function convertDeniedTag(item: Item): Promise<void> {
  const identifyingFields = { mount: pathInNamespace(item.mount), tag: decodeTag(item.name) };
  await item.write('/sys/import/aws-denied-tag', { ...item.stored().rest(), ...identifyingFields });
}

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
