/** One password has one keeper. An index names the static role or library set that rotates each account. */

import { toHex, utf8 } from '../../../base/bytes.ts';
import type { Env } from '../../../base/env.ts';
import { badRequest } from '../../../base/refusal.ts';
import { getJson, putJson } from '../../../storage/barrier/json-entry.ts';
import type { ReadTx, Tx } from '../../../storage/barrier/store.ts';
import { isUsableName, NAME_LENGTH_MAX, normalized, parseDn } from '../../directory/names.ts';

type Place<T> = { readonly view: T; readonly env: Env };

export const MANAGED = 'managed/';

/** The same for the spellings of a name or a DN that differ in case, Unicode form or spaces. */
export function accountId({ crypto }: Env, name: string): string {
  const parts = parseDn(name)?.map(({ type, value }) => `${type}=${value}`);
  const compared = normalized(parts?.join() ?? name);
  return toHex(crypto.sha256(utf8(compared)).subarray(0, 16));
}

export function checkAccountName(field: string, name: string): void {
  if (!isUsableName(name))
    throw badRequest(`${field} must have 1 to ${NAME_LENGTH_MAX} characters, and no control characters`);
}

export async function isManaged({ view, env }: Place<ReadTx>, name: string): Promise<boolean> {
  return (await view.get(MANAGED + accountId(env, name))) !== undefined;
}

/** `keeper` is the path of a role or a set. Refusal 400 when another one has any of the accounts. */
export async function refuseManaged(
  { view, env }: Place<ReadTx>,
  keeper: string,
  names: readonly string[],
): Promise<void> {
  for (const name of names) {
    if (((await getJson<string>(view, MANAGED + accountId(env, name))) ?? keeper) !== keeper)
      throw badRequest(`${JSON.stringify(name)} is already managed by the secrets engine`);
  }
}

/** Makes `keeper` the keeper of `names`, in place of `before`. */
export async function manage(
  place: Place<Tx>,
  keeper: string,
  before: readonly string[],
  names: readonly string[],
): Promise<void> {
  const { view, env } = place;
  await refuseManaged(place, keeper, names);
  for (const name of before) view.delete(MANAGED + accountId(env, name));
  for (const name of names) putJson(view, MANAGED + accountId(env, name), keeper);
}
