/** The built-in backends and the registered external plugins. */
import { declareSys } from '../endpoint.ts';

const KIND = { type: 'string', in: 'path', description: '"auth", "database" or "secret".' } as const;
const NAME = { type: 'string', in: 'path', description: 'Name of the plugin.' } as const;
const SCOPE = {
  type: 'string',
  default: '',
  description: '"global" also reloads on the other clusters of a performance replication set.',
} as const;
const CHANGE = { access: 'sudo', onPerformanceSecondary: 'forward' } as const;

const REGISTRATION = {
  sha256: { type: 'string', description: 'SHA-256 checksum of the binary, in hex.', compared: 'caseless' },
  sha_256: {
    type: 'string',
    description: 'Former name of sha256.',
    sameAs: 'sha256',
    compared: 'caseless',
    deprecated: true,
  },
  command: { type: 'string', description: 'Name of the binary in plugin_directory.' },
  args: { type: 'list', whole: true, description: 'Arguments of the command.' },
  env: {
    type: 'list',
    whole: true,
    sensitive: true,
    description: 'Environment variables, each as NAME=value. They are never returned.',
  },
  version: {
    type: 'string',
    default: '',
    description: 'Semantic version. A registration defaults to the version that the plugin reports.',
  },
  allow_in_namespaces: {
    type: 'bool',
    default: false,
    description:
      "Lets tokens of namespaces enable this version, which can use the server's credentials and files.",
  },
} as const;

export const sysPluginsCatalog = declareSys({
  path: 'plugins/catalog',
  inNamespaces: true,
  synopsis: 'Lists all plugins.',
  description: `Lists built-in and external plugins by type, and each with its version. In the root namespace an
external plugin also has its state on the active node.`,
  operations: {
    read: { summary: 'List all plugins.', access: 'token' },
    list: { summary: 'List all plugins.', access: 'token' },
  },
});

export const sysPluginsCatalogOfType = declareSys({
  path: 'plugins/catalog/{type}',
  inNamespaces: true,
  synopsis: 'Lists the plugins of one type.',
  description: `Lists the names of the plugins of one type. A write with a name in place of the type registers a
plugin under the type that it reports.`,
  fields: { type: KIND, ...REGISTRATION },
  operations: {
    list: { summary: 'List the plugins of one type.', access: 'sudo' },
    read: { summary: 'List the plugins of one type.', access: 'sudo' },
    update: { summary: 'Register a plugin, and detect its type.', ...CHANGE, status: 204 },
    delete: { summary: 'Only warns that the type is missing, as in Vault.', ...CHANGE },
  },
});

export const sysPluginsCatalogEntry = declareSys({
  path: 'plugins/catalog/{type}/{name...}',
  inNamespaces: true,
  synopsis: 'Registers, shows or deregisters a plugin.',
  description: `Each version has its own entry. Changes need the root namespace, and apply without a reload. Mounts of
a deregistered plugin keep their data, and are unavailable until it is registered again.`,
  fields: { type: KIND, name: NAME, ...REGISTRATION },
  operations: {
    read: { summary: 'Show a plugin.', access: 'sudo' },
    update: { summary: 'Register a plugin.', ...CHANGE, status: 204 },
    delete: { summary: 'Deregister a plugin.', ...CHANGE, status: 204 },
  },
});

export const sysPluginsPins = declareSys({
  path: 'plugins/pins',
  synopsis: 'Lists the pinned plugin versions.',
  description: 'Lists each pin with the type, name and version of its plugin.',
  operations: { read: { summary: 'List the pins.', access: 'token' } },
});

export const sysPluginsPin = declareSys({
  path: 'plugins/pins/{type}/{name...}',
  synopsis: 'Pins the version of an external plugin.',
  description: 'All its mounts and database connections run that version, without a reload.',
  fields: {
    type: KIND,
    name: NAME,
    version: { type: 'string', default: '', description: 'A registered version.' },
  },
  operations: {
    read: { summary: 'Show a pin.', access: 'token' },
    update: { summary: 'Pin a version.', ...CHANGE },
    delete: { summary: 'Remove a pin.', ...CHANGE },
  },
});

export const sysPluginsReload = declareSys({
  path: 'plugins/reload/{type}/{name...}',
  synopsis: 'Reloads a plugin in all namespaces.',
  description: 'Restarts the processes of an external plugin. The type "unknown" matches every type.',
  fields: { type: KIND, name: NAME, scope: SCOPE },
  operations: { update: { summary: 'Reload a plugin.', access: 'token', onPerformanceSecondary: 'forward' } },
});

export const sysPluginsReloadBackend = declareSys({
  path: 'plugins/reload/backend',
  inNamespaces: true,
  synopsis: 'Reloads mounts.',
  description: `Sets up mounts of this namespace again in their external plugins. A process that serves no other mount
is restarted. It has no effect on built-in backends, whose settings apply immediately.`,
  fields: {
    plugin: { type: 'string', default: '', description: 'Name of the plugin; instead of mounts.' },
    mounts: { type: 'list', description: 'Paths of mounts; instead of plugin.' },
    scope: SCOPE,
  },
  operations: { update: { summary: 'Reload mounts.', access: 'token', onPerformanceSecondary: 'forward' } },
});

export const sysPluginsReloadStatus = declareSys({
  path: 'plugins/reload/backend/status',
  inNamespaces: true,
  synopsis: 'Shows the result of a global reload.',
  description: 'Each cluster reports the result of its own active node, the only one that runs plugins.',
  fields: { reload_id: { type: 'string', required: true, description: 'As the reload returned it.' } },
  operations: { read: { summary: 'Show the result of a reload.', access: 'token' } },
});
