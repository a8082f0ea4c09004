/** <mount>/keys/{name}/rotate. */
import { transitKeyRotate } from '@holdfast/api/endpoints/transit-keys';
import { Refusal } from '../../../base/refusal.ts';
import { type Context, route } from '../../../model/logical/context.ts';
import { withExternalCall } from '../../../model/logical/external-call.ts';
import type { Tx } from '../../../storage/barrier/store.ts';
import { internalError } from './failure.ts';
import { generateVersion, type KeygenContext } from './generate-version.ts';
import { type Key, type KeyVersion, putKey, putVersion, requireKey, VERSIONS_MAX } from './key.ts';
import { shownKey } from './shown.ts';

type Call = Context<typeof transitKeyRotate>;

export const keyRotateRoute = route(transitKeyRotate, {
  update: withExternalCall({
    prepare: currentKey,
    call: async (key, external) => ({ key, version: await nextVersion(external, key) }),
    handle: async (call: Call, found) => {
      const key = await currentKey(call);
      if (!isAlike(key, found.key)) throw keyChangedError();
      checkRotation(key);
      return shownKey(call, putNext(call.view, key, found.version));
    },
  }),
});

function currentKey({ view, fields }: Call): Promise<Key> {
  return requireKey(view, fields.name, 'key not found');
}

/** Whether a version generated for one key fits the other: the key may have been recreated under the same name. */
export function isAlike(a: Key, b: Key): boolean {
  return a.type === b.type && a.convergent === b.convergent && a.keySize === b.keySize;
}

/** The error for a request whose key was deleted or recreated while it ran. */
export function keyChangedError(): Refusal {
  return new Refusal(503, 'another request has just replaced or deleted the key; try again');
}

/** Generates the next version. Fails for a key that may not be rotated. */
export async function nextVersion(context: KeygenContext, key: Key): Promise<KeyVersion> {
  checkRotation(key);
  return generateVersion(context, key);
}

function checkRotation(key: Key): void {
  if (key.imported && !key.allowImportedRotation) {
    throw internalError(`imported key ${key.name} does not allow rotation within Vault`);
  }
  checkVersionLimit(key);
}

/** Fails if the key has the maximum number of versions. */
export function checkVersionLimit(key: Key): void {
  if (key.latestVersion - key.minAvailableVersion < VERSIONS_MAX) return;
  throw internalError(`key ${key.name} has ${VERSIONS_MAX} versions, which is the maximum; trim it`);
}

/** Stores `version` as the latest, and returns the updated key. */
export function putNext(view: Tx, key: Key, version: KeyVersion): Key {
  const next = { ...key, latestVersion: key.latestVersion + 1, imported: false };
  putVersion(view, key.name, next.latestVersion, version);
  putKey(view, next);
  return next;
}
