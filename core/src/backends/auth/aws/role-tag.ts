/**
 * Role tags, and auth/<mount>/role/{role}/tag. A role tag is a signed value, set as a tag on an EC2 instance, that narrows what
 * the role grants to it. A tag has Vault's format, so imported roles accept the tags that instances have:
 *
 *   v1:<nonce>:r=<role>:d=<bool>:m=<bool>[:p=<policies>][:i=<instance>][:t=<seconds>]:<HMAC-SHA-256 of all before it>
 */
import { awsAuthRoleTag } from '@holdfast/api/endpoints/aws-auth';
import { equalConstantTime, toBase64, utf8 } from '../../../base/bytes.ts';
import type { Env } from '../../../base/env.ts';
import { badRequest } from '../../../base/refusal.ts';
import { parseDuration, seconds } from '../../../base/time.ts';
import { type Context, route } from '../../../model/logical/context.ts';
import type { Response } from '../../../model/logical/request.ts';
import { sanitizePolicies } from '../../../model/tokens/policies.ts';
import type { ReadTx } from '../../../storage/barrier/store.ts';
import { getRole, type Role } from './role.ts';

export type RoleTag = {
  /** In lower case. */
  readonly roleName: string;
  /** The policies that the tag grants. Undefined for all of the role's. */
  readonly policies: readonly string[] | undefined;
  /** The only instance that may use the tag. Empty for any. */
  readonly instanceId: string;
  /** 0 sets no limit. */
  readonly maxTtlMs: number;
  readonly isSingleLogin: boolean;
  readonly allowMigration: boolean;
};

/** EC2's limit for the value of a tag. */
export const TAG_LENGTH_MAX = 255;
const NONCE_BYTES = 8;

const TAG =
  /^(v1:[^:]+:r=([^:]+):d=(true|false):m=(true|false)(?::p=([^:]*))?(?::i=([^:]+))?(?::t=([^:]+))?):([^:]+)$/;

/**
 * Parses and verifies a tag. Throws Refusal 400 unless the role that it names has signed it. Each tag has one spelling, so that
 * the deny list can match it.
 */
export async function verifiedTag(
  view: ReadTx,
  env: Env,
  value: string,
): Promise<RoleTag & { readonly role: Role }> {
  const [, signed, name = '', single, migration, policies, instanceId = '', ttl = '0', mac = ''] =
    (value.length <= TAG_LENGTH_MAX && TAG.exec(value)) || [];
  const maxTtlMs = parseDuration(ttl);
  if (signed === undefined || maxTtlMs === undefined) throw badRequest('invalid tag');
  const role = await getRole(view, name);
  if (role === undefined) throw badRequest(`entry not found for "${name}"`);
  if (!equalConstantTime(utf8(mac), utf8(macOf(env, role, signed))))
    throw badRequest('role tag signature verification failed');
  return {
    role,
    roleName: name.toLowerCase(),
    policies: policies?.split(',').filter(Boolean),
    instanceId,
    maxTtlMs,
    isSingleLogin: single === 'true',
    allowMigration: migration === 'true',
  };
}

/** Whether the role grants each of `policies`. */
export function isWithinRole(policies: readonly string[], { token }: Role): boolean {
  const granted = new Set(sanitizePolicies(token.policies, !token.noDefaultPolicy));
  return policies.every((policy) => granted.has(policy));
}

export const roleTagRoute = route(awsAuthRoleTag, { update: generate });

async function generate({ view, env, fields }: Context<typeof awsAuthRoleTag>): Promise<Response> {
  const name = fields.role.toLowerCase();
  const role = await getRole(view, name);
  if (role === undefined) throw badRequest(`entry not found for role ${name}`);
  if (role.tagKey === '') throw badRequest('tag creation is not enabled for this role');
  const {
    disallow_reauthentication: isSingleLogin = false,
    allow_instance_migration: allowMigration = false,
  } = fields;
  if (isSingleLogin && allowMigration)
    throw badRequest('cannot set both disallow_reauthentication and allow_instance_migration');
  const { instance_id: instanceId = '', max_ttl: maxTtlMs = 0 } = fields;
  if (maxTtlMs !== 0 && maxTtlMs < 1000) throw badRequest('max_ttl must be at least one second');
  const policies = fields.policies && sanitizePolicies(fields.policies, false);
  if ([instanceId, ...(policies ?? [])].some((part) => /[^!-~]|[:,]/.test(part)))
    throw badRequest(
      'the policies and the instance ID of a role tag must be ASCII without spaces, ":" and ","',
    );
  const claims = [
    `r=${name}:d=${isSingleLogin}:m=${allowMigration}`,
    ...(policies ? [`p=${policies.join()}`] : []),
    ...(instanceId ? [`i=${instanceId}`] : []),
    ...(maxTtlMs ? [`t=${seconds(maxTtlMs)}`] : []),
  ].join(':');
  const value = signedTag(env, role, claims);
  if (value.length > TAG_LENGTH_MAX)
    throw badRequest(`role tag 'value' exceeding the limit of ${TAG_LENGTH_MAX} characters`);
  const warnings = warningsOf(
    { roleName: name, policies, instanceId, maxTtlMs, isSingleLogin, allowMigration },
    role,
  );
  return { data: { tag_key: role.tagKey, tag_value: value }, warnings };
}

function warningsOf({ policies = [], allowMigration, maxTtlMs }: RoleTag, role: Role): readonly string[] {
  const roleMaxMs = role.token.maxTtlMs;
  return [
    !isWithinRole(policies, role) &&
      'Policies on the tag are not a subset of the policies set on the role. Login will not be allowed with this tag unless the role policies are updated.',
    allowMigration &&
      !role.allowMigration &&
      'Role does not allow instance migration. The tag does not allow it either unless the role is updated.',
    roleMaxMs > 0 &&
      maxTtlMs > roleMaxMs &&
      `Given max TTL of ${seconds(maxTtlMs)} is greater than the role maximum of ${seconds(roleMaxMs)} seconds, and will be capped at login time.`,
  ].filter((warning) => warning !== false);
}

/**
 * Signs a tag, and retries with a new nonce until nonce and MAC contain no "//". A path with "//" is redirected to one with "/",
 * so such a tag could be denied only in base64.
 */
function signedTag(env: Env, role: Role, claims: string): string {
  for (;;) {
    const nonce = toBase64(env.entropy.bytes(NONCE_BYTES));
    const signed = `v1:${nonce}:${claims}`;
    const mac = macOf(env, role, signed);
    if (!nonce.includes('//') && !mac.includes('//')) return `${signed}:${mac}`;
  }
}

function macOf({ crypto }: Env, { hmacKey }: Role, signed: string): string {
  return toBase64(crypto.macKey(utf8(hmacKey)).mac(utf8(signed)));
}
