/** <mount>/keys/{name}/rotate. */
import { transitKeyRotate } from '@holdfast/api/endpoints/transit-keys';
import { Refusal } from '../../../base/refusal.ts';
import { type Context, route } from '../../../model/logical/context.ts';
import { withExternalCall } from '../../../model/logical/external-call.ts';
import type { Tx } from '../../../storage/barrier/store.ts';
import { internalError } from './failure.ts';
import { type Key, type KeyVersion, putKey, putVersion, requireKey, VERSIONS_MAX } from './key.ts';
import { type Maker, makeVersion } from './make-version.ts';
import { shownKey } from './shown.ts';

type Call = Context<typeof transitKeyRotate>;

export const keyRotateRoute = route(transitKeyRotate, {
  update: withExternalCall({
    prepare: currentKey,
    call: async (key, external) => ({ key, version: await nextVersion(external, key) }),
    handle: async (call: Call, found) => {
      const key = await currentKey(call);
      if (!isAlike(key, found.key)) throw changed();
      checkRotation(key);
      return shownKey(call, putNext(call.view, key, found.version));
    },
  }),
});

function currentKey({ view, fields }: Call): Promise<Key> {
  return requireKey(view, fields.name, 'key not found');
}

/** Whether a version made for one key fits the other: there may be a new one of the same name. */
export function isAlike(a: Key, b: Key): boolean {
  return a.type === b.type && a.convergent === b.convergent && a.keySize === b.keySize;
}

/** For requests whose key was deleted, or made anew, while they worked. */
export function changed(): Refusal {
  return new Refusal(503, 'another request has just replaced or deleted the key; try again');
}

/** A version to follow the latest. Fails for a key that may not have one. */
export async function nextVersion(maker: Maker, key: Key): Promise<KeyVersion> {
  checkRotation(key);
  return makeVersion(maker, key);
}

function checkRotation(key: Key): void {
  if (key.imported && !key.allowImportedRotation) {
    throw internalError(`imported key ${key.name} does not allow rotation within Vault`);
  }
  checkRoom(key);
}

/** Fails when the key has as many versions as it can. */
export function checkRoom(key: Key): void {
  if (key.latestVersion - key.minAvailableVersion < VERSIONS_MAX) return;
  throw internalError(`key ${key.name} has ${VERSIONS_MAX} versions, which is the maximum; trim it`);
}

/** Stores `version` as the latest, and gives the key as it is then. */
export function putNext(view: Tx, key: Key, version: KeyVersion): Key {
  const next = { ...key, latestVersion: key.latestVersion + 1, imported: false };
  putVersion(view, key.name, next.latestVersion, version);
  putKey(view, next);
  return next;
}
