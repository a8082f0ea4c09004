/**
 * Rotates the access key of a static role. AWS allows a user two keys, so each rotation first deletes the one that is not stored.
 *
 * Invariant: a rotation never deletes the stored key or a root key. So a crash, or one rotation that a failover loses, leaves
 * the role with a key that works.
 */

import { AwsFailure, awsFailedAs, hasAwsCode } from '../../../base/aws.ts';
import { textAt } from '../../../base/parsed.ts';
import { badRequest } from '../../../base/refusal.ts';
import { hasElapsed } from '../../../base/steady-clock.ts';
import type { AwsClient } from '../../../model/logical/aws-client.ts';
import type { ExternalContext } from '../../../model/logical/external-call.ts';
import { getJson, putJson } from '../../../storage/barrier/json-entry.ts';
import { setPlan } from '../../accounts/agenda.ts';
import { createKey, deleteKey, keysIn, type ListedKey, listKeys } from '../../accounts/aws-iam.ts';
import { getRootKey } from '../../accounts/aws-root-key.ts';
import { failure } from '../../accounts/failure.ts';
import { despiteLag, mayLag } from '../../accounts/lag.ts';
import { exclusively } from '../../accounts/locks.ts';
import { currentEpoch, isLosslessSince } from '../../accounts/seed.ts';
import { getAccount } from './account.ts';
import { iamAs, iamOf, stsOf } from './clients.ts';
import {
  getStaticKey,
  getStaticRole,
  type ManagedUser,
  RETIRED,
  type RetiredKeys,
  STATIC_KEYS,
  type StaticKey,
  type StaticRole,
} from './static-role.ts';

/** The user as AWS has it now. */
export type InspectedUser = {
  readonly iam: AwsClient;
  readonly userId: string;
  readonly keys: readonly ListedKey[];
};

const KEYS_OF_USER_MAX = 2;
/** The polling interval for a new key that IAM does not list yet. */
const LAG_PAUSE_MS = 10_000;
/** The shortest session that STS grants. */
const SESSION_SECONDS = 900;

/** Looks up a user and its keys. Refuses the root user and, given `userId`, a different user of the same name. */
export async function inspect(
  external: ExternalContext,
  user: ManagedUser,
  userId?: string,
): Promise<InspectedUser> {
  const iam = await iamFor(external, user);
  const found = textAt(await iam('GetUser', { UserName: user.username }), 'User', 'UserId');
  if (userId !== undefined && found !== userId) {
    throw badRequest(
      `the IAM user ${user.username} is not the one that this role manages: delete the role and create it again`,
    );
  }
  const keys = await listKeys(iam, user.username);
  const root = await external.read(getRootKey);
  if (keys.some(({ id }) => id === root.keys.accessKeyId))
    throw badRequest(`${user.username} is the IAM user of config/root: use config/rotate-root for it`);
  return { iam, userId: found, keys };
}

/**
 * Checks the key, and rotates it if it is due or deleted. Returns the time of the next rotation. The caller must hold the role's
 * lock.
 */
export async function maintainStatic(external: ExternalContext, name: string): Promise<number | undefined> {
  const [role, key] = await external.read((view) =>
    Promise.all([getStaticRole(view, name), getStaticKey(view, name)]),
  );
  if (role === undefined) return undefined;
  const user = await inspect(external, role, role.userId);
  const listed = user.keys.find(({ id }) => id === key?.keys.accessKeyId);
  const isNewest = key !== undefined && user.keys.every(({ createTime }) => createTime <= key.time);
  if (
    listed === undefined &&
    isNewest &&
    key.epoch === currentEpoch(external) &&
    mayLag(external.env, key.time)
  )
    return external.env.clock.now() + LAG_PAUSE_MS;
  // An operator who replaced the key manually may be using the one that a rotation would delete.
  if (listed === undefined && key && isAfterPlannedMove(external, key)) {
    const text = 'IAM does not list the access key of a static role; it is replaced at its next rotation';
    external.env.log.named('aws').write('warn', text, { role: name });
    return key.expireTime;
  }
  if (key === undefined || listed === undefined) return rotateStatic(external, name, role, user);
  let { expireTime } = key;
  // A newer key comes from a rotation by the former primary. Applications hold it, so it gets its full period too.
  const lost = user.keys.find(({ createTime }) => createTime > listed.createTime);
  if (lost !== undefined && key.epoch !== currentEpoch(external)) {
    expireTime = Math.max(expireTime, lost.createTime + role.periodMs);
    await storeKey(external, name, role, { ...key, expireTime, epoch: currentEpoch(external) });
  }
  return hasElapsed(expireTime - role.periodMs, role.periodMs, external.env.clock.now())
    ? rotateStatic(external, name, role, user, listed.id)
    : expireTime;
}

/**
 * Whether the key is being checked only because of a migration or a switchover: its epoch is over, no write was lost since, and
 * it is not due for rotation.
 */
function isAfterPlannedMove(
  external: ExternalContext,
  { epoch, importEpoch = '', expireTime }: StaticKey,
): boolean {
  return (
    epoch !== currentEpoch(external) &&
    isLosslessSince(external, epoch || importEpoch) &&
    external.env.clock.now() < expireTime
  );
}

/** Rotates the key, and returns the time of the next rotation. `storedId` is the key that the role issues, if AWS still has it. */
export async function rotateStatic(
  external: ExternalContext,
  name: string,
  role: StaticRole,
  { iam, keys }: InspectedUser,
  storedId?: string,
): Promise<number> {
  const others = keys.filter(({ id }) => id !== storedId);
  // Prefer deleting a key left by an interrupted attempt over the user's own key.
  const keyToDelete = others.find(({ id }) => !role.priorKeyIds.includes(id)) ?? others[0];
  const needsFreeSlot = keys.length >= KEYS_OF_USER_MAX && keyToDelete !== undefined;
  if (needsFreeSlot) await deleteKey(iam, role.username, keyToDelete.id);
  const priorIds = [...role.priorKeyIds, ...keys.map(({ id }) => id)];
  const isLag = (error: unknown) =>
    needsFreeSlot && hasAwsCode(error, 'LimitExceeded') && awsFailedAs(error, 'refused');
  const created = await despiteLag(external, isLag, () => createKey(iam, role.username, priorIds));
  const time = external.env.clock.now();
  const expireTime = time + role.periodMs;
  const key = { keys: created, ...(storedId && { previousKeyId: storedId }), time, expireTime };
  await storeKey(external, name, role, { ...key, epoch: currentEpoch(external) });
  return expireTime;
}

/**
 * Deletes the keys of a deleted role in AWS. It holds a lock, so that the background job does not mistake a key that a request
 * has just deleted for a new one that IAM does not show yet.
 */
export function deleteRetired(external: ExternalContext, id: string): Promise<undefined> {
  return exclusively(external, RETIRED + id, () => deleteKeys(external, id));
}

async function deleteKeys(external: ExternalContext, id: string): Promise<undefined> {
  const retired = await external.read((view) => getJson<RetiredKeys>(view, RETIRED + id));
  if (retired === undefined) return;
  const iam = await iamFor(external, retired.role);
  const root = await external.read(getRootKey);
  const unknown: string[] = [];
  for (const keyId of retired.keyIds)
    if (keyId !== root.keys.accessKeyId && !(await deleteKey(iam, retired.role.username, keyId)))
      unknown.push(keyId);
  if (unknown.length > 0 && mayLag(external.env, retired.time)) {
    await external.write(async (view) => putJson(view, RETIRED + id, { ...retired, keyIds: unknown }));
    throw new AwsFailure('refused', `the key ${unknown[0]} is new, and IAM may not show it yet`);
  }
  await external.write(async (view) => {
    view.delete(RETIRED + id);
    await setPlan(view, `retired/${id}`, undefined);
  });
}

function storeKey(
  external: ExternalContext,
  name: string,
  { userId }: StaticRole,
  key: StaticKey,
): Promise<void> {
  return external.write(async (view) => {
    // A put-back may have replaced the role meanwhile, because it does not take the role's lock.
    if ((await getStaticRole(view, name))?.userId !== userId)
      throw failure('the role was deleted concurrently');
    putJson(view, STATIC_KEYS + name, key);
    await setPlan(view, `static/${name}`, { time: key.expireTime });
  });
}

async function iamFor(external: ExternalContext, user: ManagedUser): Promise<AwsClient> {
  const account = await external.read(getAccount);
  if (user.assumeRoleArn === '') return iamOf(external, account);
  const session = await stsOf(external, account)('AssumeRole', {
    RoleArn: user.assumeRoleArn,
    RoleSessionName: user.sessionName,
    ExternalId: user.externalId || undefined,
    DurationSeconds: SESSION_SECONDS,
  });
  return iamAs(external, account, keysIn(session, 'Credentials'));
}
