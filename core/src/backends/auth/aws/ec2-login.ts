/**
 * The EC2 login: AWS has signed the instance's identity, EC2 confirms that it is running, and a nonce proves that it is the same
 * client. The access list stores the nonce of each instance's first login. A role tag is a signed EC2 tag that narrows the role
 * for one instance.
 */

import { uuid } from '../../../base/ids.ts';
import { badRequest } from '../../../base/refusal.ts';
import { goDuration } from '../../../base/time.ts';
import type { Context } from '../../../model/logical/context.ts';
import type { ExternalContext } from '../../../model/logical/external-call.ts';
import type { Grant } from '../../../model/logical/request.ts';
import type { FetchContext } from '../jose/fetch.ts';
import type { Client } from '../token-parameters.ts';
import { checkReauthentication, getAccessEntry, putAccessEntry } from './access-list.ts';
import { type Account, accountIn, type Instance, runningInstance, withAwsErrorContext } from './account.ts';
import { getDeniedTag } from './deny-list.ts';
import { aliasOf } from './identity-config.ts';
import { type IdentityDocument, type SignedDocument, verifiedDocument } from './identity-document.ts';
import { checkInstance } from './instance-bounds.ts';
import { checkCurrent, roleForLogin } from './login-role.ts';
import type { Role } from './role.ts';
import { isWithinRole, type RoleTag, verifiedTag } from './role-tag.ts';

export type Ec2LoginInput = {
  readonly type: 'ec2';
  /** Empty to use the AMI ID as the role name. */
  readonly roleName: string;
  readonly client: Client;
  readonly signed: SignedDocument;
};

/** The EC2 login data that a token stores for its renewals. */
export type Ec2Login = {
  readonly type: 'ec2';
  readonly roleName: string;
  readonly document: IdentityDocument;
  /** The maximum TTL from the role tag. 0 sets no limit. */
  readonly tagMaxTtlMs: number;
  /** The mount's maximum TTL at the login. */
  readonly leaseMaxMs: number;
};

export type Ec2LoginResult = Pick<Ec2Login, 'type' | 'roleName' | 'document'> & {
  readonly role: Role;
  readonly account: Account;
  /** The value of the instance's tag with the key that the role names. */
  readonly tagValue: string | undefined;
};

type Call = Pick<Context, 'view' | 'env' | 'maxLeaseTtlMs'>;

const NONCE_LENGTH_MAX = 128;

/** Verifies the identity document, and checks the instance against the role. It runs before the login's transaction. */
export async function verifyEc2(input: Ec2LoginInput, external: ExternalContext): Promise<Ec2LoginResult> {
  const document = await verifiedDocument(external, input.signed);
  const roleName = input.roleName || document.imageId;
  const { role, account } = await external.read(async (view) => ({
    role: await roleForLogin(view, 'ec2', roleName, input.client),
    account: await accountIn(view, document.accountId),
  }));
  const { tags } = await admittedInstance(external, account, { roleName, document }, role);
  return { type: 'ec2', roleName, document, role, account, tagValue: tags.get(role.tagKey) };
}

/** Looks up the instance. Throws Refusal 400 unless it is running and satisfies the role. */
export async function admittedInstance(
  external: FetchContext,
  account: Account,
  { roleName, document: { region, instanceId, pendingTime } }: Pick<Ec2Login, 'roleName' | 'document'>,
  role: Role,
): Promise<Instance> {
  const instance = await withAwsErrorContext(
    'failed to verify instance ID',
    runningInstance(external, account, region, instanceId, Date.parse(pendingTime)),
  );
  await withAwsErrorContext(
    'Error validating instance',
    checkInstance(external, account, instance, roleName, role),
  );
  return instance;
}

/** Returns the lesser of the role's and the tag's maximum TTL. 0 sets no limit. */
export function maxTtlOf({ token }: Role, { tagMaxTtlMs }: Ec2Login): number {
  return token.maxTtlMs && tagMaxTtlMs
    ? Math.min(token.maxTtlMs, tagMaxTtlMs)
    : token.maxTtlMs || tagMaxTtlMs;
}

/** Returns when the access list entry of a login or a renewal at `now` expires. It must not expire before the token. */
export function entryExpiry({ token }: Role, { tagMaxTtlMs, leaseMaxMs }: Ec2Login, now: number): number {
  return now + Math.max(token.maxTtlMs, tagMaxTtlMs, leaseMaxMs);
}

/** Grants the login. The token and the access list entry are one transaction, so only one of two first logins succeeds. */
export async function grantEc2(
  call: Call,
  result: Ec2LoginResult,
  givenNonce: string | undefined,
): Promise<Grant> {
  const { view, env } = call;
  const { roleName, document, role, account } = result;
  await checkCurrent(view, roleName, role, account);
  const tag = role.tagKey === '' ? undefined : await tagOf(call, result);
  const login: Ec2Login = {
    type: 'ec2',
    roleName,
    document,
    tagMaxTtlMs: tag?.maxTtlMs ?? 0,
    leaseMaxMs: call.maxLeaseTtlMs,
  };
  const { instanceId, imageId, pendingTime } = document;
  const nonce = givenNonce ?? uuid(env.entropy);
  const before = await getAccessEntry(view, instanceId);
  if (before !== undefined)
    checkReauthentication(
      before,
      { nonce, pendingTime },
      role.allowMigration && (tag?.allowMigration ?? true),
    );
  const isSingleLogin = nonce === '' || role.isSingleLogin || tag?.isSingleLogin === true;
  if (!isSingleLogin && nonce.length > NONCE_LENGTH_MAX)
    throw badRequest(`client nonce exceeding the limit of ${NONCE_LENGTH_MAX} characters`);
  const now = env.clock.now();
  putAccessEntry(view, instanceId, {
    role: roleName,
    nonce: isSingleLogin ? '' : nonce,
    isSingleLogin,
    pendingTime,
    creationTime: before?.creationTime ?? now,
    lastUpdatedTime: now,
    expirationTime: Math.max(before?.expirationTime ?? 0, entryExpiry(role, login, now)),
  });
  const alias = await aliasOf(
    view,
    'ec2',
    { role_id: role.id, instance_id: instanceId, image_id: imageId },
    { account_id: document.accountId, ami_id: imageId, instance_id: instanceId, region: document.region },
  );
  return {
    ...role.token,
    policies: tag?.policies ?? role.token.policies,
    maxTtlMs: maxTtlOf(role, login),
    displayName: '',
    metadata: {
      ...alias.metadata,
      role: roleName,
      role_tag_max_ttl: goDuration(login.tagMaxTtlMs),
      ...(givenNonce === undefined && !isSingleLogin && { nonce }),
    },
    renewable: true,
    alias,
    internal: login,
  };
}

/** Verifies the instance's role tag. Throws Refusal 400 if it is missing, denied, or not valid for this role and instance. */
async function tagOf(
  { view, env }: Call,
  { roleName, document, role, tagValue }: Ec2LoginResult,
): Promise<RoleTag> {
  if (!tagValue) throw badRequest(`missing tag with key "${role.tagKey}" on the instance`);
  const tag = await verifiedTag(view, env, tagValue);
  if (tag.roleName !== roleName.toLowerCase())
    throw badRequest('role on the tag is not matching the role supplied');
  if (tag.instanceId !== '' && tag.instanceId !== document.instanceId)
    throw badRequest('role tag is being used by an unauthorized instance');
  if ((await getDeniedTag(view, tagValue)) !== undefined) throw badRequest('role tag is deny listed');
  if (!isWithinRole(tag.policies ?? [], role))
    throw badRequest('policies on the role tag must be subset of policies on the role');
  return tag;
}
