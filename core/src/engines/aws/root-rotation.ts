/**
 * Rotates the root access key. AWS chooses the new key, so no other cluster can compute it
 * (docs/decisions/0078-aws-keys-through-a-failover.md).
 *
 * Invariant: the previous key is deleted only by a call that the new key signs, and only after a DR secondary has the new key.
 */
import { awsRotateRoot } from '@holdfast/api/endpoints/aws';
import { setPlan } from '../../accounts/agenda.ts';
import { failure } from '../../accounts/failure.ts';
import { exclusively } from '../../accounts/locks.ts';
import { nextRotation } from '../../accounts/schedule.ts';
import { putJson } from '../../barrier/json-entry.ts';
import { AwsFailure, awsFailedAs, hasAwsCode } from '../../base/aws.ts';
import { textAt } from '../../base/parsed.ts';
import { badRequest } from '../../base/refusal.ts';
import type { AwsClient } from '../../logical/aws-client.ts';
import { route } from '../../logical/context.ts';
import { sameJson } from '../../logical/lost-writes.ts';
import { reaching, type World } from '../../logical/reach.ts';
import {
  type Account,
  getAccount,
  getRootKey,
  hasOwnKey,
  ROOT_KEY,
  type RootKey,
  type Settings,
} from './account.ts';
import { createKey, deleteKey, explained, iamAs, listKeys, refusedAs } from './clients.ts';

const PAUSE_MS_MIN = 1000;
const PAUSE_MS_MAX = 60_000;
/** A request waits this long for AWS to accept the new key. The job takes over after that. */
const REQUEST_PAUSES_MAX = 10;
/** A key that AWS still refuses by then is given up for the previous one. */
const ACCEPTANCE_MS_MAX = 300_000;
/** A request that has timed out is no longer carried out by then. */
const PENDING_MS = 35_000;
/** AWS refuses a signature from a clock that differs more. */
const CLOCK_SKEW_MS = 900_000;

export function isScheduled({ schedule, isScheduleDisabled }: Settings): boolean {
  return !isScheduleDisabled && (schedule.periodMs > 0 || schedule.cron !== '');
}

/** A warning while a rotation has yet to delete the previous key. */
export function stillValid({ previous }: RootKey): readonly string[] {
  if (previous?.user === undefined) return [];
  return [
    `The previous access key ${previous.keys.accessKeyId} is still valid. It is deleted as soon as AWS accepts the new key and a DR secondary has it.`,
  ];
}

/** Finishes what a rotation has left, and rotates when the schedule says so. Gives the time at which it is due again. */
export function attendRoot(world: World): Promise<number | undefined> {
  const { clock } = world.env;
  const dueTime = async ({ settings, root }: Account) => {
    if (root.previous !== undefined)
      return clock.now() + Math.min(Math.max(clock.now() - root.time, PAUSE_MS_MIN), PAUSE_MS_MAX);
    return isScheduled(settings) && hasOwnKey(root)
      ? nextRotation(world, settings.schedule, root.time)
      : undefined;
  };
  return exclusively(world, ROOT_KEY, async () => {
    const account = await settled(world, await world.read(getAccount));
    const due = await dueTime(account);
    if (due === undefined || due > clock.now()) return due;
    return dueTime(await settled(world, await withNewKey(world, account)));
  });
}

async function rotate(world: World): Promise<RootKey> {
  const before = await settled(world, await world.read(getAccount));
  if (!hasOwnKey(before.root))
    throw badRequest('Cannot call config/rotate-root when either access_key or secret_key is empty');
  if (before.root.previous !== undefined)
    throw failure(['The last change of the root key is not finished.', ...stillValid(before.root)].join(' '));
  let account = await withNewKey(world, before);
  for (let pauses = 0; pauses < REQUEST_PAUSES_MAX && (await world.areKeysReplicated()); pauses++) {
    try {
      account = await settled(world, account);
    } catch (error) {
      // The rotation has happened. The job retries the deletion, and reports why it fails.
      if (error instanceof AwsFailure) break;
      throw error;
    }
    if (account.root.previous === undefined) break;
    await world.env.timers.sleep(PAUSE_MS_MIN, world.signal);
  }
  return account.root;
}

async function withNewKey(world: World, account: Account): Promise<Account> {
  const { keys, time } = account.root;
  const iam = iamAs(world, account, keys);
  const user = textAt(await iam('GetUser').catch(explained('error calling GetUser')), 'User', 'UserName');
  if (user === '') throw badRequest('the root key belongs to no IAM user, so it cannot be rotated');
  // Vault needs no permission to list keys. Without it, a key that a crash leaves has to be deleted by hand.
  const listed = await listKeys(iam, user).catch((error: unknown) =>
    awsFailedAs(error, 'refused') ? undefined : Promise.reject(error),
  );
  const other = listed?.find(({ id }) => id !== keys.accessKeyId);
  if (other !== undefined) {
    throw failure(
      `the IAM user ${user} has a second access key, ${other.id}, and AWS allows no third: delete it, or put back the rotation that a failover has lost`,
    );
  }
  const pending = listed && { pending: { user, time: world.env.clock.now() } };
  const intended = await replace(world, account, { keys, time, ...pending }, PENDING_MS);
  const created = await createKey(iam, user).catch(async (error: unknown) => {
    if (error instanceof AwsFailure && error.kind !== 'lost') await replace(world, intended, { keys, time });
    return explained('error calling CreateAccessKey')(error);
  });
  const root = { keys: created, time: world.env.clock.now(), previous: { keys, user } };
  return replace(world, intended, root, PAUSE_MS_MIN);
}

/** Ends as much of an unfinished change as it can now. */
async function settled(world: World, account: Account): Promise<Account> {
  const { keys, time, pending, previous } = account.root;
  const iam = iamAs(world, account, keys);
  if (pending !== undefined) {
    // A much later key is an operator's.
    for (const { id, createTime } of await listKeys(iam, pending.user))
      if (id !== keys.accessKeyId && createTime < pending.time + CLOCK_SKEW_MS)
        await deleteKey(iam, pending.user, id);
    return replace(world, account, { keys, time });
  }
  if (previous === undefined || !(await world.areKeysReplicated())) return account;
  try {
    if (previous.user !== undefined) await deleteKey(iam, previous.user, previous.keys.accessKeyId);
    else await checkKnown(iam);
  } catch (error) {
    if (!awsFailedAs(error, 'denied')) throw error;
    return world.env.clock.now() < time + ACCEPTANCE_MS_MAX ? account : reverted(world, account, previous);
  }
  return replace(world, account, { keys, time });
}

async function reverted(world: World, account: Account, { keys }: NonNullable<RootKey['previous']>) {
  await checkKnown(iamAs(world, account, keys));
  world.env.log.named('aws').write('warn', 'AWS refuses the new root key; using the previous one again', {
    refused: account.root.keys.accessKeyId,
  });
  return replace(world, account, { keys, time: world.env.clock.now() });
}

/** A refusal for want of permission also shows that AWS knows the key. */
async function checkKnown(iam: AwsClient): Promise<void> {
  await iam('GetUser').catch((error: unknown) => hasAwsCode(error, 'AccessDenied') || Promise.reject(error));
}

/** An operator's write in between wins. The job comes by after `dueInMs`, in case this node stops. */
function replace(world: World, before: Account, root: RootKey, dueInMs?: number): Promise<Account> {
  return world.write(async (view) => {
    if (!sameJson((await getRootKey(view)).keys, before.root.keys))
      throw failure('another request changed the root key concurrently; try again');
    putJson(view, ROOT_KEY, root);
    if (dueInMs !== undefined) await setPlan(view, ROOT_KEY, { time: world.env.clock.now() + dueInMs });
    return { ...before, root };
  });
}

export const rotateRootRoute = route(awsRotateRoot, {
  update: reaching({
    ask: async () => undefined,
    reach: (_nothing, world) => exclusively(world, ROOT_KEY, () => rotate(world)).catch(refusedAs(failure)),
    handle: async (_call, root: RootKey) => ({
      data: { access_key: root.keys.accessKeyId },
      warnings: stillValid(root),
    }),
  }),
});
