/** Credentials from STS: assumed roles, federation tokens and session tokens. They expire by themselves. */

import type { awsCreds } from '@holdfast/api/endpoints/aws';
import type { AwsParameters } from '../../../base/aws.ts';
import { textAt } from '../../../base/parsed.ts';
import { badRequest } from '../../../base/refusal.ts';
import type { Context } from '../../../model/logical/context.ts';
import { type ExternalContext, NothingCreated } from '../../../model/logical/external-call.ts';
import type { Response } from '../../../model/logical/request.ts';
import { explained, keysIn, refusedAs } from '../../accounts/aws-iam.ts';
import { lifetimeOf } from '../../accounts/life.ts';
import { seconds } from '../../accounts/schedule.ts';
import type { Account } from './account.ts';
import { iamOf, stsOf, tagsOf } from './clients.ts';
import { allowedInNames, sessionName } from './names.ts';
import { sessionPolicies } from './policies.ts';
import type { Role } from './role.ts';

type Call = Context<typeof awsCreds>;

export type TokenRequest = {
  readonly kind: 'token';
  readonly action: 'AssumeRole' | 'GetFederationToken' | 'GetSessionToken';
  readonly account: Account;
  readonly role: Role;
  readonly parameters: AwsParameters;
  readonly ttlMs: number;
  /** The mount's maximum TTL. It limits the lease, and also the credentials unless the role has its own maximum. */
  readonly maxTtlMs: number;
};

const TTL_MS_DEFAULT = 3_600_000;
/** The shortest session that AWS grants. */
const TTL_MS_MIN = 900_000;
const SESSION_NAME_LENGTH_MAX = 64;

/** Validates a request for STS credentials of the given `type`, and builds the STS call. Throws Refusal 400. */
export function prepareToken(call: Call, account: Account, role: Role, type: string): TokenRequest {
  const { env, fields, maxLeaseTtlMs: maxTtlMs } = call;
  const ttlMs = Math.min(
    fields.ttl ?? (role.default_sts_ttl || TTL_MS_DEFAULT),
    role.max_sts_ttl || maxTtlMs,
  );
  if (ttlMs < TTL_MS_MIN) {
    throw badRequest(
      `the TTL is ${seconds(ttlMs)} seconds, and STS needs at least 900: check ttl, the role's TTLs and the mount's max_lease_ttl`,
    );
  }
  if (role.mfa_serial_number && !fields.mfa_code) throw badRequest('this role requires an mfa_code');
  const mfa = role.mfa_serial_number
    ? { SerialNumber: role.mfa_serial_number, TokenCode: fields.mfa_code }
    : {};
  const namer = { settings: account.settings, hash: env.entropy.bytes(32), roleName: fields.name };
  const named = (kind: 'IAM' | 'STS') => sessionName(env, namer, kind, call.caller?.token.displayName ?? '');
  const prepared = { kind: 'token', account, role, ttlMs, maxTtlMs } as const;
  if (type === 'session_token') return { ...prepared, action: 'GetSessionToken', parameters: mfa };
  if (type === 'federation_token') {
    if (!(role.policy_document || role.policy_arns?.length || role.iam_groups?.length)) {
      throw badRequest(
        'must specify at least one of policy_arns or policy_document with federation_token credential_type',
      );
    }
    return { ...prepared, action: 'GetFederationToken', parameters: { Name: named('STS') } };
  }
  const parameters = {
    RoleArn: roleArnOf(fields, role),
    RoleSessionName:
      allowedInNames(fields.role_session_name?.slice(0, SESSION_NAME_LENGTH_MAX) ?? '') || named('IAM'),
    ExternalId: role.external_id || undefined,
    Tags: tagsOf(role.session_tags),
    ...mfa,
  };
  return { ...prepared, action: 'AssumeRole', parameters };
}

function roleArnOf({ role_arn: requested, name }: Call['fields'], { role_arns: allowed = [] }: Role): string {
  const arn = requested || (allowed.length === 1 ? allowed[0] : undefined);
  if (!arn) throw badRequest('did not supply a role_arn parameter and unable to determine one');
  if (allowed.includes(arn)) return arn;
  throw badRequest(`role_arn ${JSON.stringify(arn)} not in allowed role arns for Vault role "${name}"`);
}

/** Calls STS and builds the response. An AWS failure is thrown as `NothingCreated`, which means that there is nothing to revoke. */
export function createToken(prepared: TokenRequest, external: ExternalContext): Promise<Response> {
  return requestToken(prepared, external)
    .catch(explained(prepared.action === 'AssumeRole' ? 'Error assuming role' : 'Error generating STS keys'))
    .catch(refusedAs((reason, status) => new NothingCreated(status, reason)));
}

async function requestToken(prepared: TokenRequest, external: ExternalContext): Promise<Response> {
  const { action, account, role, parameters, ttlMs, maxTtlMs } = prepared;
  const response = await stsOf(external, account)(action, {
    ...parameters,
    ...(await sessionPolicies(iamOf(external, account), role)),
    DurationSeconds: seconds(ttlMs),
  });
  const { accessKeyId, secretAccessKey, sessionToken } = keysIn(response, 'Credentials');
  const now = external.env.clock.now();
  // AWS may grant less than was requested. Its clock may differ from ours, so a time in the past still gets a lease.
  const untilEnd = Date.parse(textAt(response, 'Credentials', 'Expiration')) - now;
  const leftMs = Math.max(1000, Math.min(ttlMs, Number.isNaN(untilEnd) ? ttlMs : untilEnd));
  const leaseTimes = { ttlMs: Math.round(leftMs / 1000) * 1000, maxTtlMs: 0 };
  const life = lifetimeOf(leaseTimes, { defaultTtlMs: 0, maxTtlMs }, now);
  return {
    data: {
      access_key: accessKeyId,
      secret_key: secretAccessKey,
      session_token: sessionToken,
      ...(action !== 'GetSessionToken' && { security_token: sessionToken }),
      ...(action === 'AssumeRole' && { arn: textAt(response, 'AssumedRoleUser', 'Arn') }),
      ttl: seconds(leftMs),
    },
    lease: { ttlMs: life.ttlMs, maxTtlMs: 0, renewable: false, internal: {} },
    warnings: life.warnings,
  };
}
