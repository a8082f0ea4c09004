/** A plugin in memory that caches what it reads, and issues credentials in another system. */
import { text, utf8 } from '../../base/bytes.ts';
import type { PluginHost, PluginRequest, PluginResponse } from '../../base/plugins.ts';
import { MEMORY_SHA256, type MemoryBackend, MemoryPlugins } from '../../base/testing/plugins.ts';
import type { Json } from '../../model/logical/request.ts';

export class CachingPlugin {
  /** The credentials that work in the other system. */
  readonly live: Set<string> = new Set();
  /** An invalidation waits for this. */
  invalidating: Promise<void> | undefined;

  /** Installs the plugin as the files `secret` and `auth`. */
  install(host: MemoryPlugins = new MemoryPlugins()): MemoryPlugins {
    const paths = {
      unauthenticated: ['login'],
      localStorage: ['own/'],
      sealWrapStorage: ['keys/*', 'own/key'],
    };
    for (const type of ['secret', 'auth'] as const)
      host.install(type, { type, paths, setup: (callbacks) => this.#mount(callbacks) });
    return host;
  }

  #mount(host: PluginHost): MemoryBackend {
    const cache = new Map<string, string>();
    return {
      invalidate: async (key) => {
        await this.invalidating;
        cache.delete(key);
      },
      handle: (request) =>
        this.#handle(host, cache, request).then(
          (response) => ({ response }),
          ({ message }: Error) => ({ error: { kind: 'unknown', code: 0, message } }),
        ),
    };
  }

  /** A credential below `creds/stored/`, and the login of the user `stored`, write shared data. */
  async #handle(
    { storage, replicationState }: PluginHost,
    cache: Map<string, string>,
    { operation, path, data = {}, secret, auth, headers }: PluginRequest,
  ): Promise<PluginResponse | undefined> {
    if (operation === 'rollback' || operation === 'resolve-role') return undefined;
    if (path === 'state') return { data: { replicationState: await replicationState() } };
    const lease = { ttlMs: 3_600_000, renewable: true };
    if (path === 'login') {
      const name = auth?.metadata?.['name'] ?? String(data['name']);
      if (name === 'stored') await storage.put('last', utf8(`${operation} ${headers?.['X-Proof']}`), false);
      return { auth: { lease, alias: { name }, metadata: { name } } };
    }
    const name = String(secret?.internal?.['name'] ?? path);
    if (name.startsWith('creds/')) {
      if (name.includes('/stored/')) await storage.put('last', utf8(operation), false);
      if (operation === 'revoke') this.live.delete(name);
      else this.live.add(name);
      return { data: { name }, secret: { lease, internal: { name } } };
    }
    if (operation === 'list') return { data: { keys: await storage.list(path) } };
    if (operation === 'read') {
      const stored = cache.has(path) ? undefined : await storage.get(path);
      if (stored !== undefined) cache.set(path, text(stored));
      return cache.has(path) ? { data: { value: cache.get(path) } } : undefined;
    }
    await (operation === 'delete'
      ? storage.delete(path)
      : storage.put(path, utf8(String(data['value'])), false));
    cache.delete(path);
    return undefined;
  }
}

/** Registers it as `acme`, and mounts it at `acme/` and `auth/acme/`. */
export async function mountAcme(site: { write(path: string, body: Json): Promise<unknown> }): Promise<void> {
  for (const command of ['secret', 'auth'])
    await site.write(`sys/plugins/catalog/${command}/acme`, { command, sha256: MEMORY_SHA256 });
  await site.write('sys/mounts/acme', { type: 'acme' });
  await site.write('sys/auth/acme', { type: 'acme', config: { passthrough_request_headers: ['X-Proof'] } });
}
