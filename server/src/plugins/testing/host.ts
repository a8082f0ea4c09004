/** A mount whose storage is a map, and whose other responses echo the request. */
import type { PluginHost } from '@holdfast/core/base/plugins';

export function memoryHost(stored: Map<string, Uint8Array> = new Map()): PluginHost {
  return {
    storage: {
      get: async (key) => stored.get(key),
      put: async (key, value) => void stored.set(key, value),
      delete: async (key) => void stored.delete(key),
      list: async (_prefix, page) =>
        [...stored.keys()].filter((key) => key > (page?.after ?? '')).slice(0, page?.limit),
    },
    mount: async () => ({ defaultLeaseTtlMs: 1, maxLeaseTtlMs: 2, isLocal: false, isTainted: false }),
    replicationState: async () => 0,
    cluster: async () => ({ id: 'id', name: 'name' }),
    entity: async (id) => ({ id }),
    groups: async (id) => [{ id }],
    password: async (policy) => policy,
    wrap: async (_data, ttlMs) => ({ ttlMs }),
    identityToken: async (token, ttlMs) => ({ token, ttlMs }),
    event: async () => undefined,
  };
}
