/** Sites with a plugin directory, whose plugins answer every request with the version of their catalog entry. */
import assert from 'node:assert/strict';
import type { BackendSetup, PluginHost } from '../base/plugins.ts';
import { MEMORY_SHA256, MemoryPlugins } from '../base/testing/plugins.ts';
import type { Json } from '../model/logical/request.ts';
import { RecoveryWorld } from './recovery.ts';
import type { Site } from './sites.ts';

export const CATALOG = 'sys/plugins/catalog';
export const ENGINE: Json = { command: 'engine', sha256: MEMORY_SHA256 };

async function setup(host: PluginHost, { config }: BackendSetup) {
  await host.storage.get('config');
  if (config['mode'] === 'wrong') throw new Error('unknown mode');
  return { handle: async () => ({ response: { data: { version: config['plugin_version'] } } }) };
}

/** Creates a site with its own plugin directory. */
export async function pluginSite(name = 'a', world = new RecoveryWorld()) {
  const plugins = new MemoryPlugins();
  const unused = async () => assert.fail('no connection uses it');
  plugins.install('engine', { type: 'secret', setup });
  plugins.install('login', { type: 'auth', version: 'v3.1', setup });
  plugins.install('sql', {
    type: 'database',
    open: () => ({ newUser: unused, updateUser: unused, deleteUser: unused }),
  });
  world.outside = { ...world.outside, plugins };
  return { world, plugins, site: await world.add(name) };
}

/** Registers these versions of the secrets engine `x`. */
export async function register(site: Site, ...versions: string[]): Promise<void> {
  for (const version of versions) await site.write(`${CATALOG}/secret/x`, { ...ENGINE, version });
}

export async function registered(site: Site): Promise<readonly string[]> {
  const rows = (await site.read(CATALOG)).rows('data.detailed', 'type', 'name', 'version', 'state');
  return rows.filter((row) => !row.includes('+builtin'));
}
