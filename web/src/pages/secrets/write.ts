/** Writing a secret, with every value as it was entered. */
import { kvV1Secret } from '@holdfast/api/endpoints/kv-v1';
import { kvV2Data } from '@holdfast/api/endpoints/kv-v2';
import { call, type Json } from '../../api/call.ts';
import { exactData } from '../../api/exact-json.ts';
import { hasStatus, ServerError } from '../../api/server-error.ts';
import { createStore, type Store } from '../../session/store.ts';
import type { Mount } from './mounts.ts';

/** The mount and path of the last write, until its page is left: a token that cannot read has no other confirmation. */
export const savedStore: Store<string> = createStore('');

/** Part of the server's error message for a write whose base is no longer the current version. */
export const CAS_MISMATCH = 'parameter did not match';

/** Reads the data that a write would replace in KV version 1, which has no check-and-set. Undefined if there is none. */
export async function storedV1(mount: Mount, path: string): Promise<Json | undefined> {
  try {
    return exactData(await call(kvV1Secret, 'read', { path }, { mount: mount.path }));
  } catch (error) {
    if (hasStatus(error, 404)) return undefined;
    throw error;
  }
}

/** Writes a secret. `cas` is the version that it replaces, or 0 for a new secret. KV version 1 ignores it. */
export async function writeSecret(
  mount: Mount,
  path: string,
  data: Json,
  cas: number | undefined,
  operation: 'update' | 'patch' = 'update',
): Promise<void> {
  const isV2 = mount.version === 2;
  const document = JSON.stringify(isV2 ? { data, ...(cas !== undefined && { options: { cas } }) } : data);
  try {
    await call(isV2 ? kvV2Data : kvV1Secret, operation, { path }, { mount: mount.path, document });
  } catch (error) {
    if (!(error instanceof ServerError)) throw error;
    if (operation === 'patch' && error.status === 404)
      throw error.withAdvice('There is no current version to add the keys to. Create the secret first.');
    if (!error.message.includes(CAS_MISMATCH)) throw error;
    const cause =
      cas === 0
        ? 'A secret exists or existed at this path. Open it to write a new version.'
        : 'Another version was written meanwhile. Copy your text, then edit the new version.';
    throw error.withAdvice(cause);
  }
  savedStore.set(mount.path + path);
}
