/** Ensures that only one static role or library set manages each password. An index names the owner of each account. */

import { toHex, utf8 } from '../../../base/bytes.ts';
import type { Env } from '../../../base/env.ts';
import { badRequest } from '../../../base/refusal.ts';
import { getJson, putJson } from '../../../storage/barrier/json-entry.ts';
import type { ReadTx, Tx } from '../../../storage/barrier/store.ts';
import { isUsableName, NAME_LENGTH_MAX, normalized, parseDn } from '../../directory/names.ts';

type MountStorage<T> = { readonly view: T; readonly env: Env };

export const MANAGED = 'managed/';

/** Returns an ID that is the same for all spellings of a name or DN that differ in case, Unicode form or spaces. */
export function accountId({ crypto }: Env, name: string): string {
  const parts = parseDn(name)?.map(({ type, value }) => `${type}=${value}`);
  const compared = normalized(parts?.join() ?? name);
  return toHex(crypto.sha256(utf8(compared)).subarray(0, 16));
}

export function checkAccountName(field: string, name: string): void {
  if (!isUsableName(name))
    throw badRequest(`${field} must have 1 to ${NAME_LENGTH_MAX} characters, and no control characters`);
}

export async function isManaged({ view, env }: MountStorage<ReadTx>, name: string): Promise<boolean> {
  return (await view.get(MANAGED + accountId(env, name))) !== undefined;
}

/** Throws Refusal 400 if a role or set other than `owner`, given by its path, manages any of the accounts. */
export async function refuseManaged(
  { view, env }: MountStorage<ReadTx>,
  owner: string,
  names: readonly string[],
): Promise<void> {
  for (const name of names) {
    if (((await getJson<string>(view, MANAGED + accountId(env, name))) ?? owner) !== owner)
      throw badRequest(`${JSON.stringify(name)} is already managed by the secrets engine`);
  }
}

/** Makes `owner` manage `names` instead of `before`. */
export async function manage(
  storage: MountStorage<Tx>,
  owner: string,
  before: readonly string[],
  names: readonly string[],
): Promise<void> {
  const { view, env } = storage;
  await refuseManaged(storage, owner, names);
  for (const name of before) view.delete(MANAGED + accountId(env, name));
  for (const name of names) putJson(view, MANAGED + accountId(env, name), owner);
}
