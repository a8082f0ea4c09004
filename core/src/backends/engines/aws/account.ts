/**
 * The stored AWS account of a mount: its settings, and the root access key in an entry of its own. In a performance replication
 * set, where a mount's storage is split into shared and local data (`isSplit`), each cluster also keeps a local copy of the
 * account.
 */

import { sameJson } from '../../../base/json.ts';
import type { ExternalContext } from '../../../model/logical/external-call.ts';
import { isSplit } from '../../../model/mounts/split-view.ts';
import { getFrozenJson, putJson } from '../../../storage/barrier/json-entry.ts';
import type { ReadTx, Tx } from '../../../storage/barrier/store.ts';
import { getRootKey, hasOwnKey, NO_ROOT_KEY, type RootKey } from '../../accounts/aws-root-key.ts';
import type { Schedule } from '../../accounts/schedule.ts';
import { hasUsers } from '../../accounts/serials.ts';

/** The stored settings. An empty string means the default. */
export type Settings = {
  readonly region: string;
  readonly iamEndpoint: string;
  readonly stsEndpoint: string;
  readonly stsRegion: string;
  readonly stsFallbacks: readonly { readonly endpoint: string; readonly region: string }[];
  readonly retriesMax: number;
  readonly usernameTemplate: string;
  readonly schedule: Schedule;
  readonly isScheduleDisabled: boolean;
};

export type Account = { readonly settings: Settings; readonly root: RootKey };

export const SETTINGS = 'config/root';
/** The local path of this cluster's own copy of the account; see `keepAccount`. */
export const KEPT = 'kept-account';
/** The connection name under which users are counted: a mount has one account. */
export const CONNECTION = 'iam';

export const UNCONFIGURED: Account = {
  settings: {
    ...{ region: '', iamEndpoint: '', stsEndpoint: '', stsRegion: '', stsFallbacks: [] },
    ...{ retriesMax: -1, usernameTemplate: '', isScheduleDisabled: false },
    schedule: { periodMs: 0, cron: '', windowMs: 0, since: 0 },
  },
  root: NO_ROOT_KEY,
};

/** The region and endpoint at which the server's own credentials call IAM. */
export type ServerAccess = Pick<Settings, 'region' | 'iamEndpoint'>;

/** Returns how the server's credentials reach IAM, or undefined for a mount with its own key. */
export function serverAccessOf({
  settings: { region, iamEndpoint },
  root,
}: Account): ServerAccess | undefined {
  return hasOwnKey(root) ? undefined : { region, iamEndpoint };
}

/** Returns an account without an access key, which uses the server's own credentials. */
export function accountOfServer(access: ServerAccess): Account {
  return { ...UNCONFIGURED, settings: { ...UNCONFIGURED.settings, ...access } };
}

/** Returns the account, or undefined before the first write of `config/root`. */
export async function findAccount(view: ReadTx): Promise<Account | undefined> {
  const settings = await getFrozenJson<Settings>(view, SETTINGS);
  return settings && { settings, root: await getRootKey(view) };
}

/** Returns the configured account, or else the local copy, or else the defaults. */
export async function getAccount(view: ReadTx): Promise<Account> {
  return (await findAccount(view)) ?? (await getFrozenJson<Account>(view, KEPT)) ?? UNCONFIGURED;
}

/**
 * Stores a local copy of the account; call it before a user is created. In a performance replication set the primary may delete
 * the mount or filter it out without knowing this cluster's users, which must still be deleted.
 */
export async function keepAccount(view: Tx): Promise<void> {
  const copy = await newerCopy(view);
  if (copy !== undefined) putJson(view, KEPT, copy);
}

/** Updates the local copy after rotations and other changes, and deletes it with the last user. */
export async function refreshKept({ read, write }: ExternalContext): Promise<void> {
  const isStale = async (view: ReadTx) =>
    (await hasUsers(view, CONNECTION))
      ? (await newerCopy(view)) !== undefined
      : (await view.get(KEPT)) !== undefined;
  if (!(await read(async (view) => isSplit(view) && isStale(view)))) return;
  await write(async (view) => ((await hasUsers(view, CONNECTION)) ? keepAccount(view) : view.delete(KEPT)));
}

async function newerCopy(view: ReadTx): Promise<Account | undefined> {
  const account = isSplit(view) ? await findAccount(view) : undefined;
  return account && !sameJson(account, await getFrozenJson(view, KEPT)) ? account : undefined;
}
