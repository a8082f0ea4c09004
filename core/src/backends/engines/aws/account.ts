/**
 * The stored AWS account of a mount: its settings, and the root access key in an entry of its own. In a performance replication
 * set, where a mount's storage is split into shared and local data (`isSplit`), each cluster also keeps a local copy of the
 * account.
 */

import { awsRootConfig } from '@holdfast/api/endpoints/aws';
import { sameJson } from '../../../base/json.ts';
import type { ExternalContext } from '../../../model/logical/external-call.ts';
import { computed, defaultsOf, type Entry, rowsOf, SAME } from '../../../model/logical/field-table.ts';
import { isSplit } from '../../../model/mounts/split-view.ts';
import { getFrozenJson, putJson } from '../../../storage/barrier/json-entry.ts';
import type { ReadTx, Tx } from '../../../storage/barrier/store.ts';
import { getRootKey, hasOwnKey, NO_ROOT_KEY, type RootKey } from '../../accounts/aws-root-key.ts';
import type { Schedule } from '../../accounts/schedule.ts';
import { NEVER } from '../../accounts/schedule.ts';
import { hasUsers } from '../../accounts/serials.ts';

const field = rowsOf(awsRootConfig.fields);

/** An empty string means the default. */
export const SETTINGS_FIELDS = {
  region: field('region', { vault: SAME }),
  iamEndpoint: field('iam_endpoint', { vault: SAME }),
  stsEndpoint: field('sts_endpoint', { vault: SAME }),
  stsRegion: field('sts_region', { vault: SAME }),
  stsFallbacks: computed<readonly { readonly endpoint: string; readonly region: string }[]>(),
  retriesMax: field('max_retries', { vault: SAME, default: -1 }),
  usernameTemplate: field('username_template', {}),
  schedule: computed<Schedule>(),
  isScheduleDisabled: field('disable_automated_rotation', {}),
};

export type Settings = Entry<typeof SETTINGS_FIELDS>;

export type Account = { readonly settings: Settings; readonly root: RootKey };

export const SETTINGS = 'config/root';
/** The local path of this cluster's own copy of the account; see `keepAccount`. */
export const KEPT = 'kept-account';
/** The connection name under which users are counted: a mount has one account. */
export const CONNECTION = 'iam';

export const UNCONFIGURED: Account = {
  settings: { ...defaultsOf(SETTINGS_FIELDS), stsFallbacks: [], schedule: NEVER },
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
