/**
 * A mount's root key: the access key with which it calls AWS. It is key material, so it has a storage entry of its own. During a
 * rotation that entry holds both the new and the previous key.
 */

import { AwsFailure, type AwsKeys, awsFailedAs } from '../../base/aws.ts';
import { sameJson } from '../../base/json.ts';
import { type AwsAccess, type AwsClient, awsClient } from '../../model/logical/aws-client.ts';
import {
  copyRows,
  type LostRows,
  type PutBack,
  type PutBackContext,
  type PutBackPlan,
  type Restrictions,
} from '../../model/logical/lost-writes.ts';
import { getFrozenJson, parseJsonEntry, putJson } from '../../storage/barrier/json-entry.ts';
import type { ReadTx, Tx } from '../../storage/barrier/store.ts';
import { AT_ONCE, setPlan } from './agenda.ts';

export type RootKey = {
  /** Both parts are empty if the server's own credentials are used. */
  readonly keys: AwsKeys;
  /** When it was stored, ms since 1970. */
  readonly time: number;
  /** Set while a rotation may have created a key that is not stored, for `user` and at about `time`. */
  readonly pending?: { readonly user: string; readonly time: number };
  /** The fallback while AWS rejects `keys`. If `user` is set, a rotation has replaced it, and it has yet to be deleted. */
  readonly previous?: { readonly keys: AwsKeys; readonly user?: string };
};

/** The storage key of the root key, and the name of the background task that rotates it. */
export const ROOT_KEY = 'root/key';

export const NO_ROOT_KEY: RootKey = { keys: { accessKeyId: '', secretAccessKey: '' }, time: 0 };

export async function getRootKey(view: ReadTx): Promise<RootKey> {
  return (await getFrozenJson<RootKey>(view, ROOT_KEY)) ?? NO_ROOT_KEY;
}

/** Whether an access key is configured. Without one, the mount uses the AWS credentials of the server's environment. */
export function hasOwnKey({ keys }: Pick<RootKey, 'keys'>): boolean {
  return keys.accessKeyId !== '' && keys.secretAccessKey !== '';
}

/**
 * Applies a request's keys to `old`. Empty strings keep the old value: typed clients send them for omitted fields, and a rotated
 * key has no other copy.
 */
export function changedKeys(
  {
    access_key,
    secret_key,
  }: { readonly access_key: string | undefined; readonly secret_key: string | undefined },
  old: AwsKeys,
): AwsKeys {
  return {
    accessKeyId: access_key ?? old.accessKeyId,
    secretAccessKey: secret_key || (access_key === '' ? '' : old.secretAccessKey),
  };
}

/** Stores a key supplied by an operator, and returns any warnings. */
export function setRootKey(
  view: Tx,
  { keys: before, previous }: RootKey,
  keys: AwsKeys,
  time: number,
): readonly string[] {
  if (sameJson(keys, before)) return [];
  putJson(view, ROOT_KEY, { keys, time } satisfies RootKey);
  if (previous?.user === undefined || previous.keys.accessKeyId === keys.accessKeyId) return [];
  return [`Delete the access key ${previous.keys.accessKeyId} in AWS: a rotation had yet to.`];
}

/**
 * Returns an AWS client that tries both the current and the previous key: a rotation may overtake a request, and AWS accepts a
 * new key only after some seconds. `latest` rereads the stored key.
 */
export function withRootKey(
  external: Parameters<typeof awsClient>[0],
  root: RootKey,
  access: Omit<AwsAccess, 'keys'>,
  latest: () => Promise<RootKey>,
): AwsClient {
  if (root.keys.accessKeyId === '' && root.keys.secretAccessKey === '')
    return awsClient(external, { ...access, keys: undefined });
  return async (...asked) => {
    if (!hasOwnKey(root))
      throw new AwsFailure('refused', 'the configuration needs both access_key and secret_key');
    const call = (keys: AwsKeys) => awsClient(external, { ...access, keys })(...asked);
    return call(root.keys).catch(async (error: unknown) => {
      if (!awsFailedAs(error, 'denied')) throw error;
      const stored = await latest();
      const other = stored.keys.accessKeyId === root.keys.accessKeyId ? stored.previous?.keys : stored.keys;
      if (!other?.secretAccessKey) throw error;
      return call(other);
    });
  };
}

/** Returns the rule that puts back a lost root key together with the mount's entry `settings`, which is also the API path of both. */
export function rootKeyPutBack(settings: string, settingsRestrictions: Restrictions): PutBack {
  return {
    kind: 'config',
    withMount: true,
    pathOf: (key) => (key === settings || key === ROOT_KEY ? settings : undefined),
    plan: planRoot,
    restrictions: async (at, rows, plan) => (rows.has(settings) ? settingsRestrictions(at, rows, plan) : []),
  };
}

/** Plans the put-back of a root key. This cluster's key stays in use until AWS has accepted the lost one. */
async function planRoot(at: PutBackContext, rows: LostRows): Promise<PutBackPlan> {
  const { view, env } = at;
  const row = rows.get(ROOT_KEY);
  const lost = row && parseJsonEntry<RootKey>(row);
  const here = await getRootKey(view);
  const settings = await copyRows(at, new Map([...rows].filter(([key]) => key !== ROOT_KEY)));
  const isOtherKey = lost !== undefined && !sameJson(lost.keys, here.keys);
  return {
    action: 'write',
    state: isOtherKey ? (at.untouched ? 'ready' : 'conflict') : settings.state,
    async apply() {
      await settings.apply();
      await setPlan(view, ROOT_KEY, AT_ONCE);
      if (!isOtherKey) return;
      const replaced = sameJson(lost.previous?.keys, here.keys) ? lost.previous : undefined;
      const previous = hasOwnKey(lost) && hasOwnKey(here) && { previous: replaced ?? { keys: here.keys } };
      putJson(view, ROOT_KEY, { keys: lost.keys, time: env.clock.now(), ...previous } satisfies RootKey);
    },
  };
}
