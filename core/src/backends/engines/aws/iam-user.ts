/**
 * Dynamic IAM users. Each is created after a write-ahead lease is stored for it (docs/decisions/0027-secrets-made-outside.md),
 * and is deleted with its lease. A user's name normally contains a mark: characters from a keyed hash, which show that this mount
 * generated it.
 */

import type { awsCreds } from '@holdfast/api/endpoints/aws';
import { AwsFailure, type AwsKeys, awsFailedAs, hasAwsCode } from '../../../base/aws.ts';
import { OUTAGE_STATUS } from '../../../base/outage.ts';
import { textAt } from '../../../base/parsed.ts';
import { badRequest, Refusal } from '../../../base/refusal.ts';
import type { AwsClient } from '../../../model/logical/aws-client.ts';
import type { Backend } from '../../../model/logical/backend.ts';
import type { Context } from '../../../model/logical/context.ts';
import {
  type ExternalContext,
  NothingCreated,
  type RunExternal,
} from '../../../model/logical/external-call.ts';
import type { Json, Response } from '../../../model/logical/request.ts';
import type { GrantedTtl } from '../../../model/tokens/ttl.ts';
import {
  awsStatus,
  createKey,
  explained,
  ignoreNoSuchEntity,
  listAll,
  refusedAs,
} from '../../accounts/aws-iam.ts';
import { failure } from '../../accounts/failure.ts';
import { refuseDeleted } from '../../accounts/found-users.ts';
import { despiteLag, mayLag } from '../../accounts/lag.ts';
import { lifetimeOf } from '../../accounts/life.ts';
import { serialHasher } from '../../accounts/names/mark.ts';
import { currentEpoch, getSeed } from '../../accounts/seed.ts';
import { getUserState, setUserState, takeSerial, type UserId } from '../../accounts/serials.ts';
import {
  type Account,
  accountOfServer,
  CONNECTION,
  getAccount,
  keepAccount,
  type ServerAccess,
  serverAccessOf,
} from './account.ts';
import { iamOf, tagsOf } from './clients.ts';
import { getLeaseTimes } from './lease-config.ts';
import { userName } from './names.ts';
import type { Role } from './role.ts';

/** A dynamic IAM user, stored as the `internal` data of its lease. The lease of STS credentials has no such data. */
export type User = UserId & {
  readonly name: string;
  readonly role: string;
  /** True if the name contains the mark, so that no unrelated user has it. */
  readonly isUnique: boolean;
  /** ms since 1970. Absent in the leases of version 0.2.0. */
  readonly createTime?: number;
  /** Only in the write-ahead lease: the expiry that the client is about to receive, ms since 1970. */
  readonly intendedEnd?: number;
  /** Present when the server's own credentials created it. */
  readonly serverAccess?: ServerAccess;
};

export type UserRequest = {
  readonly kind: 'user';
  readonly account: Account;
  readonly role: Role;
  readonly user: User;
  readonly life: GrantedTtl;
  readonly maxTtlMs: number;
};

/** What must be removed before IAM deletes a user, keys first: the list action, its field, and the delete action. */
const ATTACHMENTS = [
  ['ListAccessKeys', 'AccessKeyMetadata', 'AccessKeyId', 'DeleteAccessKey'],
  ['ListAttachedUserPolicies', 'AttachedPolicies', 'PolicyArn', 'DetachUserPolicy'],
  ['ListUserPolicies', 'PolicyNames', 'PolicyName', 'DeleteUserPolicy'],
  ['ListGroupsForUser', 'Groups', 'GroupName', 'RemoveUserFromGroup'],
] as const;

/** Computes the TTL and the name of a new user, and records the intent to create it. */
export async function prepareUser(
  call: Context<typeof awsCreds>,
  account: Account,
  role: Role,
): Promise<UserRequest> {
  const { view, env, fields, caller } = call;
  const now = env.clock.now();
  const times = await getLeaseTimes(view);
  const tokenEnd = caller?.token.type === 'batch' ? caller.token.expireTime : undefined;
  // A request and its batch token can only shorten the lease.
  const shorter = [fields.ttl ?? 0, tokenEnd === undefined ? 0 : Math.max(1, tokenEnd - now)].filter(
    (ms) => ms > 0,
  );
  const ttlMs = Math.min(times.ttlMs || call.defaultLeaseTtlMs, ...shorter);
  const life = lifetimeOf({ ...times, ttlMs }, { defaultTtlMs: ttlMs, maxTtlMs: call.maxLeaseTtlMs }, now);
  const id = await takeSerial(call, CONNECTION);
  const hash = serialHasher(env.crypto, await getSeed(view), CONNECTION, id.epoch)(id.serial);
  const namer = { settings: account.settings, hash, roleName: fields.name };
  const serverAccess = serverAccessOf(account);
  const user = {
    ...id,
    ...(serverAccess && { serverAccess }),
    role: fields.name,
    createTime: now,
    ...userName(env, namer, caller?.token.displayName ?? ''),
  };
  if (user.isUnique) setUserState(view, user, 'intended');
  await keepAccount(view);
  return { kind: 'user', account, role, user, life, maxTtlMs: times.maxTtlMs };
}

/** Creates the user and its access key. After a refusal other than NothingCreated, the write-ahead lease cleans up the user. */
export async function createUser(prepared: UserRequest, external: ExternalContext): Promise<Response> {
  const { account, user, life, maxTtlMs } = prepared;
  const iam = iamOf(external, account);
  const nothingCreated = async (error: AwsFailure) => {
    await external.write(async (view) => setUserState(view, user, undefined));
    return new NothingCreated(awsStatus(error), error.message);
  };
  await addUser(iam, prepared)
    .catch(explained('Error creating IAM user'))
    .catch(async (error: unknown) => {
      if (!(error instanceof AwsFailure)) throw error;
      throw error.kind === 'lost' ? new Refusal(OUTAGE_STATUS, error.message) : await nothingCreated(error);
    });
  // A name without a mark may belong to someone else until AWS has created it.
  if (!user.isUnique) await external.write(async (view) => setUserState(view, user, 'intended'));
  const isLag = (error: unknown) => isUnknown(user, error);
  const iamWithRetries: AwsClient = (...call) => despiteLag(external, isLag, () => iam(...call));
  const keys = await attachPoliciesAndKey(iamWithRetries, prepared).catch(async (error: unknown) => {
    if (!(error instanceof AwsFailure)) throw error;
    if (error.kind !== 'refused' || isLag(error)) throw new Refusal(OUTAGE_STATUS, error.message);
    await deleteUser(iam, user.name).catch(refusedAs(() => badRequest(error.message)));
    throw await nothingCreated(error);
  });
  return {
    data: { access_key: keys.accessKeyId, secret_key: keys.secretAccessKey, session_token: null },
    lease: { ttlMs: life.ttlMs, maxTtlMs, renewable: true, internal: user },
    warnings: life.warnings,
  };
}

/**
 * Creates the IAM user. Only a unique name proves that an existing user comes from a lost attempt, so other names are not
 * retried.
 */
async function addUser(iam: AwsClient, { role, user }: UserRequest): Promise<void> {
  const PermissionsBoundary = role.permissions_boundary_arn || undefined;
  const parameters = { UserName: user.name, Path: role.user_path || '/', PermissionsBoundary };
  let isRepeated = false;
  const noteRetry = async () => {
    isRepeated = true;
  };
  await iam('CreateUser', parameters, user.isUnique ? noteRetry : undefined).catch((error: unknown) => {
    if (!isRepeated || !hasAwsCode(error, 'EntityAlreadyExists')) throw error;
  });
}

/**
 * Whether the error says that the user does not exist. IAM uses the same code for a missing policy or group, and distinguishes
 * them only in the message.
 */
function isUnknown({ name }: User, error: unknown): boolean {
  if (!hasAwsCode(error, 'NoSuchEntity')) return false;
  return !/NoSuchEntity.*\b(?:policy|group)\b/i.test(String(error).replaceAll(name, ''));
}

/** The key comes last, so that it never works without a policy or tag that restricts it. */
async function attachPoliciesAndKey(iam: AwsClient, { role, user }: UserRequest): Promise<AwsKeys> {
  const UserName = user.name;
  for (const PolicyArn of role.policy_arns ?? [])
    await iam('AttachUserPolicy', { UserName, PolicyArn }).catch(explained('Error attaching user policy'));
  if (role.policy_document) {
    const policy = { UserName, PolicyName: user.role, PolicyDocument: role.policy_document };
    await iam('PutUserPolicy', policy).catch(explained('Error putting user policy'));
  }
  for (const GroupName of role.iam_groups ?? [])
    await iam('AddUserToGroup', { UserName, GroupName }).catch(explained('Error adding user to group'));
  const Tags = tagsOf(role.iam_tags);
  if (Tags.length > 0) await iam('TagUser', { UserName, Tags }).catch(explained('Error adding tags to user'));
  return createKey(iam, UserName, []).catch(explained('Error creating access keys'));
}

/** Fails with NoSuchEntity for a user that IAM does not know. */
async function deleteUser(iam: AwsClient, UserName: string): Promise<void> {
  for (const [list, field, name, remove] of ATTACHMENTS) {
    for (const item of await listAll(iam, list, { UserName }, field))
      await iam(remove, { UserName, [name]: textAt(item) || textAt(item, name) }).catch(ignoreNoSuchEntity);
  }
  await iam('DeleteUser', { UserName }).catch((error: unknown) =>
    // IAM knew the user a moment ago, so the lost attempt has deleted it.
    awsFailedAs(error, 'lost') ? ignoreNoSuchEntity(error) : Promise.reject(error),
  );
}

/**
 * Deletes the IAM user and its storage entry. It retries while IAM, which is eventually consistent, may not show all of a new
 * user yet.
 */
async function revokeUser(user: User, external: ExternalContext, account?: Account): Promise<void> {
  const state = await external.read((view) => getUserState(view, user));
  if (!user.isUnique && state === undefined) return;
  const iam = iamOf(external, account ?? (await external.read(getAccount)));
  const isDeleted = state === undefined && user.epoch === currentEpoch(external);
  if (isDeleted || !mayLag(external.env, user.createTime))
    await deleteUser(iam, user.name).catch(ignoreNoSuchEntity);
  else {
    // A stale list leaves something attached to the user, which IAM reports as a conflict.
    const isLag = (error: unknown) =>
      hasAwsCode(error, 'NoSuchEntity') || hasAwsCode(error, 'DeleteConflict');
    await despiteLag(external, isLag, () => deleteUser(iam, user.name)).catch((error: unknown) =>
      isLag(error)
        ? explained('the user is new, and IAM may not show all of it yet')(error)
        : Promise.reject(error),
    );
  }
  await external.write(async (view) => setUserState(view, user, undefined));
}

/**
 * Deletes a user whose mount has moved to another namespace, with the server's own credentials if those created it. A lease of
 * version 0.2.0 does not record that. The server's credentials are not tried for it, because "not found" in another account would
 * count as revoked.
 */
function revokeMoved(user: User, runExternal: RunExternal): Promise<void> {
  if (user.serverAccess === undefined) return runExternal((external) => revokeUser(user, external));
  const account = accountOfServer(user.serverAccess);
  return runExternal((external) => revokeUser(user, external, account), { asServer: true });
}

function isUser(internal: Json): internal is User {
  return 'serial' in internal;
}

/**
 * The lease callbacks of the engine. Leases of STS credentials have nothing to revoke. `promisedUntil` returns the expiry that a
 * former primary may have given the client, before which the user must not be deleted.
 */
export const userLeases: NonNullable<Backend['secrets']> = {
  async revoke(user, external) {
    if (isUser(user)) await revokeUser(user, external).catch(refusedAs(failure));
  },
  async revokeMoved(user, runExternal) {
    if (isUser(user)) await revokeMoved(user, runExternal).catch(refusedAs(failure));
  },
  serialOf: (user) => (isUser(user) ? user : undefined),
  async times(user, view) {
    if (isUser(user)) await refuseDeleted(view, user);
    return getLeaseTimes(view);
  },
  promisedUntil: async (user, _expireTime, external) =>
    isUser(user) && user.epoch !== currentEpoch(external) ? user.intendedEnd : undefined,
};
