/**
 * Starts a plugin once, to learn its type and version and whether it accepts a mount's options. It gets a process of its own and
 * scratch storage, and is never initialized, so a trial changes nothing.
 */
import type { Bytes } from '../../../base/bytes.ts';
import type { Signal } from '../../../base/env.ts';
import { FairQueue } from '../../../base/fair-queue.ts';
import { uuid } from '../../../base/ids.ts';
import type { Slot } from '../../../base/memory.ts';
import type { Namespace } from '../../../base/namespace.ts';
import {
  PluginFailure,
  type PluginHost,
  type PluginLabels,
  type Plugins,
  REPLICATION_STATE,
} from '../../../base/plugins.ts';
import { badRequest } from '../../../base/refusal.ts';
import { ownerOf } from '../../../base/shares.ts';
import type { ExternalContext } from '../../../model/logical/external-call.ts';
import { type CatalogEntry, type CatalogKind, startPlugin } from '../../../model/mounts/external-plugins.ts';
import type { Core } from '../core.ts';

export type PluginTrial = {
  readonly core: Core;
  readonly entry: CatalogEntry;
  readonly namespace?: Namespace | undefined;
  readonly options?: PluginLabels | null;
};

/** A plugin that reports no type has that of its entry. */
export type TrialResult = { readonly kind: CatalogKind; readonly version: string } | PluginFailure;

const TRIALS_MAX = 4;
const SCRATCH_BYTES_MAX = 8 * 1024 * 1024;
const SCRATCH_KEYS_MAX = 1000;
const QUEUE: Slot<FairQueue> = { create: () => new FairQueue(TRIALS_MAX) };

/** Returns the interface that starts plugin processes. Throws Refusal 400 without `plugin_directory`. */
export function pluginsOf({ outside }: ExternalContext): Plugins {
  if (outside.plugins !== undefined) return outside.plugins;
  throw badRequest('plugin directory is not configured: set plugin_directory on every node');
}

/** Runs a trial, a few at a time. A failure of the plugin is returned, not thrown. */
export function tryPlugin(trial: PluginTrial, external: ExternalContext): Promise<TrialResult> {
  const plugins = pluginsOf(external);
  return trial.core.memory
    .of(QUEUE)
    .run(ownerOf(trial.namespace, ''), () => run(trial, plugins, external.signal))
    .catch((failure: unknown) => {
      if (failure instanceof PluginFailure) return failure;
      throw failure;
    });
}

async function run(
  { core, entry, options }: PluginTrial,
  plugins: Plugins,
  signal: Signal,
): Promise<TrialResult> {
  if (signal.aborted) throw signal.reason;
  const { kind, name, version } = entry;
  const started = await startPlugin(plugins, entry, signal);
  try {
    if ('open' in started) {
      const database = started.open();
      await database.type(signal);
      return { kind, version: await database.version(signal) };
    }
    const config = { ...options, plugin_name: name, plugin_type: kind, plugin_version: version };
    const backend = await started.setup(
      { uuid: uuid(core.env.entropy), config, host: scratchHost(core) },
      signal,
    );
    return { kind: backend.type === 'unknown' ? kind : backend.type, version: backend.version };
  } finally {
    await started.kill();
  }
}

function scratchHost(core: Core): PluginHost {
  const { defaultLeaseTtlMs, maxLeaseTtlMs } = core.config;
  const refuse = () => Promise.reject(badRequest('the plugin is not mounted yet'));
  const entries = new Map<string, Bytes>();
  let written = 0;
  return {
    storage: {
      get: async (key) => entries.get(key),
      async put(key, value) {
        written += key.length + value.length;
        if (written > SCRATCH_BYTES_MAX || entries.size >= SCRATCH_KEYS_MAX) await refuse();
        entries.set(key, value);
      },
      delete: async (key) => void entries.delete(key),
      async list(prefix, page) {
        const names = [...entries.keys()]
          .filter((key) => key.startsWith(prefix))
          .map((key) => key.slice(prefix.length).replace(/\/.*/s, '/'))
          .filter((name) => name > (page?.after ?? ''));
        return [...new Set(names)].sort().slice(0, page?.limit);
      },
    },
    mount: async () => ({ defaultLeaseTtlMs, maxLeaseTtlMs, isLocal: false, isTainted: false }),
    replicationState: async () => REPLICATION_STATE.drDisabled | REPLICATION_STATE.performanceDisabled,
    cluster: async () => ({ id: core.identity()?.clusterId ?? '', name: core.identity()?.clusterName ?? '' }),
    entity: async () => undefined,
    groups: async () => [],
    event: async () => undefined,
    password: refuse,
    wrap: refuse,
    identityToken: refuse,
  };
}
