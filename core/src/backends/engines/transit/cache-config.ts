/**
 * <mount>/cache-config: a size that clients can set and read back, for compatibility. It has no effect, because the storage layer
 * caches entries itself.
 */
import { transitCacheConfig } from '@holdfast/api/endpoints/transit-keys';
import { route } from '../../../model/logical/context.ts';
import { getJson, putJson } from '../../../storage/barrier/json-entry.ts';
import { userError } from './failure.ts';

export type Cache = { readonly size: number };

const ENTRY = 'config/cache';
export const CACHE_SIZE_MIN = 10;

export const cacheConfigRoute = route(transitCacheConfig, {
  read: async ({ view }) => ({ data: { size: (await getJson<Cache>(view, ENTRY))?.size ?? 0 } }),
  update: async ({ view, fields: { size } }) => {
    if (size !== 0 && size < CACHE_SIZE_MIN) {
      throw userError(`size must be 0 or a value greater or equal to ${CACHE_SIZE_MIN}`);
    }
    putJson(view, ENTRY, { size } satisfies Cache);
    return { data: { size } };
  },
});
