/**
 * Implements core's `Plugins` interface for external plugins (docs/decisions/0141-plugin-host.md). The first start of a plugin
 * loads gRPC.
 */
import type { Env } from '@holdfast/core/base/env';
import type { Plugins } from '@holdfast/core/base/plugins';
import type { PluginConfig } from '../config/plugin-settings.ts';
import { Binaries } from './binaries.ts';

export type HostDeps = {
  readonly env: Pick<Env, 'log' | 'clock' | 'timers'>;
  readonly binaries: Binaries;
  readonly tmpdir: string | undefined;
  /** From `plugin_environment`. They override the registered ones. */
  readonly variables?: PluginConfig['variables'];
  /** The Vault version that plugins see. */
  readonly apiLevel: string;
};

export function pluginsOnDemand(env: HostDeps['env'], config: PluginConfig, apiLevel: string): Plugins {
  const { tmpdir, variables = {}, proxies = [] } = config;
  const deps = { env, binaries: new Binaries(config), tmpdir, variables, apiLevel };
  return {
    check: (binary) => deps.binaries.check(binary),
    withheldProxies(launch) {
      // Find the server's proxy variables that the plugin does not get. Go reads them in upper or lower case.
      const given = [...launch.env, ...Object.keys(variables)].map((entry) =>
        entry.split('=')[0]?.toUpperCase(),
      );
      return proxies.filter((name) => !given.includes(name.toUpperCase()));
    },
    startBackend: async (launch, until) => (await import('./backend.ts')).startBackend(deps, launch, until),
    startDatabase: async (launch, until) =>
      (await import('./database.ts')).startDatabase(deps, launch, until),
  };
}
