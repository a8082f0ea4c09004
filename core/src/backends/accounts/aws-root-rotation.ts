/**
 * Rotates the root access key. AWS chooses the new key, so no other cluster can compute it
 * (docs/decisions/0078-aws-keys-through-a-failover.md).
 *
 * Invariant: the previous key is deleted only by a call that the new key signs, and only after a DR secondary has the new key.
 */

import { AwsFailure, type AwsKeys, awsFailedAs, hasAwsCode } from '../../base/aws.ts';
import { sameJson } from '../../base/json.ts';
import { textAt } from '../../base/parsed.ts';
import { badRequest } from '../../base/refusal.ts';
import { hasElapsed } from '../../base/steady-clock.ts';
import type { AwsClient } from '../../model/logical/aws-client.ts';
import { type ExternalContext, withExternalCall } from '../../model/logical/external-call.ts';
import { putJson } from '../../storage/barrier/json-entry.ts';
import { setPlan } from './agenda.ts';
import { createKey, deleteKey, explained, listKeys, refusedAs } from './aws-iam.ts';
import { getRootKey, hasOwnKey, ROOT_KEY, type RootKey } from './aws-root-key.ts';
import { AWS_EVENTS, reporting } from './events.ts';
import { failure } from './failure.ts';
import { mayLag } from './lag.ts';
import { exclusively } from './locks.ts';

/** Creates an IAM client for the mount's endpoint. */
type IamAs = (keys: AwsKeys) => AwsClient;

/** The mount settings that a rotation needs. */
export type RotationSettings = {
  readonly iamAs: IamAs;
  /** Returns when the schedule next rotates this key; absent or undefined for never. */
  readonly rotationTime?: (root: RootKey) => Promise<number | undefined>;
};

type ReadSettings = (external: ExternalContext) => Promise<RotationSettings>;

const FAILED = AWS_EVENTS.event('rotate-root-fail');
const PAUSE_MS_MIN = 1000;
const PAUSE_MS_MAX = 60_000;
/** A request waits this long for AWS to accept the new key. The job takes over after that. */
const REQUEST_PAUSES_MAX = 10;
/** If AWS still rejects a new key after this time, the rotation reverts to the previous one. */
const ACCEPTANCE_MS_MAX = 300_000;
/** After this time AWS no longer executes a request that timed out, and IAM lists any key that it created. */
const PENDING_MS = 35_000;
/** AWS rejects signatures with a larger clock skew. */
const CLOCK_SKEW_MS = 900_000;

/** Returns a warning while a rotation has yet to delete the previous key. */
export function previousKeyWarnings({ previous }: RootKey): readonly string[] {
  if (previous?.user === undefined) return [];
  return [
    `The previous access key ${previous.keys.accessKeyId} is still valid. It is deleted as soon as AWS accepts the new key and a DR secondary has it.`,
  ];
}

/** Completes an unfinished rotation, and rotates when the schedule is due. Returns when the task is next due. */
export function maintainRootKey(
  external: ExternalContext,
  readSettings: ReadSettings,
): Promise<number | undefined> {
  const { clock } = external.env;
  return exclusively(external, ROOT_KEY, async () => {
    const { iamAs, rotationTime } = await readSettings(external);
    const dueTime = async (root: RootKey) => {
      if (root.pending !== undefined) return clock.now() + PENDING_MS;
      if (root.previous !== undefined)
        return clock.now() + Math.min(Math.max(clock.now() - root.time, PAUSE_MS_MIN), PAUSE_MS_MAX);
      return hasOwnKey(root) ? rotationTime?.(root) : undefined;
    };
    const root = await finishPendingChange(external, iamAs, await external.read(getRootKey));
    const due = await dueTime(root);
    if (due === undefined || due > clock.now()) return due;
    return dueTime(await finishPendingChange(external, iamAs, await withNewKey(external, iamAs, root)));
  }).catch(reporting(external, FAILED));
}

/** Returns the handler of config/rotate-root. */
export function rotatingRootKey(readSettings: ReadSettings) {
  return withExternalCall({
    prepare: async () => undefined,
    call: (_nothing, external) =>
      exclusively(external, ROOT_KEY, async () => rotate(external, (await readSettings(external)).iamAs))
        .catch(reporting(external, FAILED))
        .catch(refusedAs(failure)),
    handle: async (_call, root: RootKey) => ({
      data: { access_key: root.keys.accessKeyId },
      warnings: previousKeyWarnings(root),
    }),
  });
}

async function rotate(external: ExternalContext, iamAs: IamAs): Promise<RootKey> {
  const before = await finishPendingChange(external, iamAs, await external.read(getRootKey));
  if (!hasOwnKey(before))
    throw badRequest('Cannot call config/rotate-root when either access_key or secret_key is empty');
  if (before.previous !== undefined)
    throw failure(
      ['The last change of the access key is not finished.', ...previousKeyWarnings(before)].join(' '),
    );
  let root = await withNewKey(external, iamAs, before);
  for (let pauses = 0; pauses < REQUEST_PAUSES_MAX && (await external.areKeysReplicated()); pauses++) {
    try {
      root = await finishPendingChange(external, iamAs, root);
    } catch (error) {
      // The rotation has happened. The job retries the deletion, and reports why it fails.
      if (error instanceof AwsFailure) break;
      throw error;
    }
    if (root.previous === undefined) break;
    await external.env.timers.sleep(PAUSE_MS_MIN, external.signal);
  }
  return root;
}

/**
 * Creates a new access key and stores it, with the old one as `previous`. The intent is stored first, so that a key whose
 * response was lost can be found and deleted.
 */
async function withNewKey(external: ExternalContext, iamAs: IamAs, root: RootKey): Promise<RootKey> {
  const { keys, time } = root;
  const iam = iamAs(keys);
  const user = textAt(await iam('GetUser').catch(explained('error calling GetUser')), 'User', 'UserName');
  if (user === '') throw badRequest('the root key belongs to no IAM user, so it cannot be rotated');
  // Vault does not require the permission to list keys, so it is optional here too. Without it, a key that is orphaned by a crash
  // has to be deleted by hand.
  const listed = await listKeys(iam, user).catch((error: unknown) =>
    awsFailedAs(error, 'refused') ? undefined : Promise.reject(error),
  );
  const other = listed?.find(({ id }) => id !== keys.accessKeyId);
  if (other !== undefined) {
    throw failure(
      `the IAM user ${user} has a second access key, ${other.id}, and AWS allows no third: delete it, or put back the rotation that a failover has lost`,
    );
  }
  const pending = listed && { pending: { user, time: external.env.clock.now() } };
  const intended = await replace(external, root, { keys, time, ...pending }, PENDING_MS);
  const created = await createKey(iam, user, listed && [keys.accessKeyId]).catch(async (error: unknown) => {
    // After a lost response AWS may have created a key, so the rotation stays pending. After any other AWS error it is rolled
    // back.
    if (error instanceof AwsFailure && error.kind !== 'lost') await replace(external, intended, root);
    return explained('error calling CreateAccessKey')(error);
  });
  const next = { keys: created, time: external.env.clock.now(), previous: { keys, user } };
  return replace(external, intended, next, PAUSE_MS_MIN);
}

/** Completes as much of an unfinished change as is possible now. */
async function finishPendingChange(external: ExternalContext, iamAs: IamAs, root: RootKey): Promise<RootKey> {
  const { keys, time, pending, previous } = root;
  const iam = iamAs(keys);
  if (pending !== undefined) {
    // A key created much later belongs to an operator.
    const lost = (await listKeys(iam, pending.user)).find(
      ({ id, createTime }) => id !== keys.accessKeyId && createTime < pending.time + CLOCK_SKEW_MS,
    );
    const isOver =
      lost === undefined
        ? hasElapsed(pending.time, PENDING_MS, external.env.clock.now())
        : await deleteKey(iam, pending.user, lost.id);
    return isOver ? replace(external, root, { keys, time }) : root;
  }
  if (previous === undefined || !(await external.areKeysReplicated())) return root;
  try {
    if (previous.user === undefined) await checkKnown(iam);
    else if (
      !(await deleteKey(iam, previous.user, previous.keys.accessKeyId)) &&
      mayLag(external.env, time) &&
      (await isAccepted(iamAs(previous.keys)))
    )
      return root;
  } catch (error) {
    if (!awsFailedAs(error, 'denied')) throw error;
    return external.env.clock.now() < time + ACCEPTANCE_MS_MAX
      ? root
      : revertToPreviousKey(external, iamAs, root, previous);
  }
  return replace(external, root, { keys, time });
}

async function revertToPreviousKey(
  external: ExternalContext,
  iamAs: IamAs,
  root: RootKey,
  { keys }: NonNullable<RootKey['previous']>,
) {
  await checkKnown(iamAs(keys));
  external.env.log
    .named('aws')
    .write('warn', 'AWS refuses the new access key; using the previous one again', {
      refused: root.keys.accessKeyId,
    });
  return replace(external, root, { keys, time: external.env.clock.now() });
}

function isAccepted(iam: AwsClient): Promise<boolean> {
  return checkKnown(iam).then(
    () => true,
    (error: unknown) => (awsFailedAs(error, 'denied') ? false : Promise.reject(error)),
  );
}

/** Checks that AWS knows the key. A permission error proves that too. */
async function checkKnown(iam: AwsClient): Promise<void> {
  await iam('GetUser').catch((error: unknown) => hasAwsCode(error, 'AccessDenied') || Promise.reject(error));
}

/** Replaces the stored key, unless an operator has written one meanwhile. The job runs after `dueInMs`, in case this node stops. */
function replace(
  external: ExternalContext,
  before: RootKey,
  root: RootKey,
  dueInMs?: number,
): Promise<RootKey> {
  return external.write(async (view) => {
    if (!sameJson((await getRootKey(view)).keys, before.keys))
      throw failure('another request changed the access key concurrently; try again');
    putJson(view, ROOT_KEY, root);
    if (dueInMs !== undefined) await setPlan(view, ROOT_KEY, { time: external.env.clock.now() + dueInMs });
    return root;
  });
}
