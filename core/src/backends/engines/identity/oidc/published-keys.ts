/** Every key that a valid identity token may be signed with. */
import type { ReadTx } from '../../../../storage/barrier/store.ts';
import {
  getNamedKey,
  listNamedKeys,
  type NamedKey,
  type PublicKey,
  publicKeys,
  usersOfKey,
} from './named-key.ts';

export type Published = {
  readonly keys: readonly PublicKey[];
  /** The longest time for which services may cache them, ms; undefined if there are none. */
  readonly keptMsMax: number | undefined;
};

/** Returns the public keys of the named keys that a role uses. The others are not published, as in Vault. */
export async function publishedKeys(tx: ReadTx, now: number): Promise<Published> {
  const used: NamedKey[] = [];
  for (const name of await listNamedKeys(tx)) {
    if ((await usersOfKey(tx, 'role', name, 1)).length === 0) continue;
    const key = await getNamedKey(tx, name);
    if (key !== undefined) used.push(key);
  }
  const times = used.flatMap((key) => [key.rotationPeriodMs, key.verificationTtlMs]);
  return {
    keys: used.flatMap((key) => publicKeys(key, now)),
    keptMsMax: times.length === 0 ? undefined : Math.min(...times),
  };
}
