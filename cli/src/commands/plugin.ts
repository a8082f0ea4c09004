/** The commands for plugins and their catalog. */

import { atMostOne, exactly } from '../arguments.ts';
import { parseSecret } from '../client/secret.ts';
import { command, group } from '../command.ts';
import { Failure, orFail } from '../failure.ts';
import { flags } from '../flags/flag.ts';
import { printData, printMapField, printTree, printWarnings } from '../output/print.ts';
import { table } from '../output/table.ts';
import { isList, isMap, mapOf, type Tree, textOf } from '../output/tree.ts';

export const plugin = group({
  name: 'plugin',
  synopsis: 'Interact with plugins and the catalog',
  help: `
Usage: {program} plugin <subcommand> [options] [args]

  Lists the built-in secrets engines, auth methods and database plugins, and
  manages external ones.

      $ {program} plugin list
`,
});

const TYPES: readonly string[] = ['auth', 'database', 'secret'];

function pluginType(given: string, context: string = ''): string {
  if (TYPES.includes(given)) return given;
  throw new Failure(
    2,
    `${context}"${given}" is not a supported plugin type: use "auth", "database" or "secret"`,
  );
}

/** Parses the arguments TYPE and NAME, and returns them with the plugin's catalog path. */
function namedPlugin(args: readonly string[]): Readonly<Record<'type' | 'name' | 'path', string>> {
  const [first, second] = exactly(2, args);
  const [type, name] = [pluginType(first.trim()), second.trim()];
  return { type, name, path: `sys/plugins/catalog/${type}/${name}` };
}

const versionFlag = flags({
  version: { kind: 'string', usage: 'Version of the plugin. The default is the unversioned entry.' },
});

export const pluginList = command({
  name: 'plugin list',
  synopsis: 'Lists available plugins',
  help: `
Usage: {program} plugin list [options] [TYPE]

  Lists all available plugins, or those of one TYPE ("auth", "secret",
  "database").

      $ {program} plugin list
      $ {program} plugin list auth
`,
  flags: { detailed: { kind: 'bool', usage: 'Show the deprecation status of each plugin.' } },
  output: ['format'],
  async run(call) {
    const type = atMostOne(call.args, '0 or 1');
    if (type !== '') pluginType(type, 'Error parsing type: ');
    const client = await call.connect();
    const answer = await orFail(
      'Error listing available plugins',
      client.request('GET', 'sys/plugins/catalog'),
    );
    const data = parseSecret(answer.body)?.data ?? new Map();
    if (call.terminal.format !== 'table') {
      const kept = [...data].filter(([name]) => type === '' || name === type || name === 'detailed');
      return printTree(
        call.terminal,
        new Map(kept.map(([name, value]) => [name === 'detailed' ? 'details' : name, value])),
      );
    }
    const listed = data.get('detailed');
    const plugins = (isList(listed) ? listed : [])
      .filter(isMap)
      .filter((one) => type === '' || one.get('type') === type);
    const { detailed } = call.flags;
    const columns = Object.entries({
      name: 'Name',
      ...((detailed || type === '') && { type: 'Type' }),
      version: 'Version',
      ...(detailed && { deprecation_status: 'Deprecation Status' }),
    });
    const rows = plugins.map((one) => columns.map(([field]) => textOf(one.get(field))));
    call.terminal.output(table([columns.map(([, title]) => title), ...rows]));
    return 0;
  },
});

/** Vault's command prints these for every plugin. */
const ALWAYS = ['deprecation_status', 'oci_image', 'runtime'].map((name) => [name, ''] as const);

export const pluginInfo = command({
  name: 'plugin info',
  synopsis: 'Show a plugin of the catalog',
  help: `
Usage: {program} plugin info [options] TYPE NAME

  Shows a plugin's command, checksum and version, and the state of an external
  plugin on the active node.

      $ {program} plugin info auth userpass
`,
  flags: versionFlag,
  output: ['format', 'field'],
  async run(call) {
    const { name, path } = namedPlugin(call.args);
    const { version } = call.flags;
    const client = await call.connect();
    const failed = `Error reading plugin named ${name}`;
    const data = (await orFail(failed, client.read(path, version === '' ? {} : { version })))?.data;
    if (data === undefined)
      throw new Failure(2, `${failed}: not found; "plugin list" shows the values for -version`);
    const shown = new Map<string, Tree>([...ALWAYS, ...data, ['args', data.get('args') ?? []]]);
    return call.field === ''
      ? printData(call.terminal, shown)
      : printMapField(call.terminal, shown, call.field);
  },
});

export const pluginRegister = command({
  name: 'plugin register',
  synopsis: 'Register a plugin in the catalog',
  help: `
Usage: {program} plugin register [options] [TYPE] NAME

  Registers a binary in the server's plugin_directory. Copy it to every node
  first. TYPE is "auth", "database" or "secret"; by default the plugin is asked.

      $ {program} plugin register -sha256="$SHA256" -version=v1.0.0 secret my-plugin
`,
  flags: {
    'allow-in-namespaces': {
      kind: 'bool',
      usage:
        "Let tokens of namespaces enable this version, which can use the server's credentials and files.",
    },
    args: { kind: 'list', usage: 'Argument of the plugin; may be given several times.' },
    command: { kind: 'string', usage: 'Name of the binary. The default is NAME.' },
    download: { kind: 'bool', usage: 'Unsupported: the server downloads no plugins.' },
    env: { kind: 'list', usage: 'Environment variable as NAME=value; may be given several times.' },
    oci_image: { kind: 'string', usage: 'Unsupported: plugins do not run in containers.' },
    runtime: { kind: 'string', usage: 'Unsupported: plugins do not run in containers.' },
    sha256: { kind: 'string', usage: 'SHA-256 checksum of the binary. Required.' },
    version: {
      kind: 'string',
      usage: 'Semantic version. The default is the one that the plugin reports, if any.',
    },
  },
  async run(call) {
    const { args, download, env, oci_image, runtime, sha256, version } = call.flags;
    if (sha256 !== '' && call.args.length > 2)
      throw new Failure(
        1,
        `Too many arguments (expected 1 or 2, got ${call.args.length}). If -sha256 is the output of sha256sum, omit its file name.`,
      );
    const untyped = call.args.length === 1 ? call.args[0]?.trim() : undefined;
    const { name, path } = untyped
      ? { name: untyped, path: `sys/plugins/catalog/${untyped}` }
      : namedPlugin(call.args);
    if (sha256 === '' && !download) throw new Failure(1, '-sha256 is required');
    const body = {
      command: call.flags.command || name,
      args,
      env,
      sha256,
      version,
      ...(call.flags['allow-in-namespaces'] && { allow_in_namespaces: true }),
      ...(download && { download }),
      ...(oci_image !== '' && { oci_image }),
      ...(runtime !== '' && { runtime }),
    };
    const client = await call.connect();
    await orFail(`Error registering plugin ${name}`, client.request('PUT', path, { body }));
    call.terminal.output(`Success! Registered plugin: ${name}`);
  },
});

const VERSION_HINT = 'To deregister a versioned entry, add -version; "plugin list" shows the versions.';

export const pluginDeregister = command({
  name: 'plugin deregister',
  synopsis: 'Remove a plugin from the catalog',
  help: `
Usage: {program} plugin deregister [options] TYPE NAME

  Removes one version of a plugin from the catalog, and stops it. Its mounts
  keep their data, and are unavailable until it is registered again.

      $ {program} plugin deregister -version=v1.0.0 secret my-plugin
`,
  flags: versionFlag,
  async run(call) {
    const { type, name, path } = namedPlugin(call.args);
    const { version } = call.flags;
    const query = version === '' ? {} : { version };
    const client = await call.connect();
    // The deletion succeeds for any name. A token may be allowed to delete without reading.
    const found = await client.read(path, query).catch(() => null);
    if (found === undefined) {
      call.terminal.output(
        `Plugin "${name}" (type: "${type}", version "${version}") does not exist in the catalog`,
      );
      if (version === '') call.terminal.warn(VERSION_HINT);
      return 0;
    }
    if (found?.data?.get('builtin') === true)
      throw new Failure(
        2,
        `Plugin "${name}" (type: "${type}") is a builtin plugin and cannot be deregistered${version === '' ? `\n${VERSION_HINT}` : ''}`,
      );
    await orFail(`Error deregistering plugin named ${name}`, client.request('DELETE', path, { query }));
    call.terminal.output(`Success! Deregistered ${type} plugin: ${name}`);
    return 0;
  },
});

export const pluginReload = command({
  name: 'plugin reload',
  synopsis: 'Restart a plugin or some of its mounts',
  help: `
Usage: {program} plugin reload [options]

  Restarts an external plugin, or sets up some of its mounts again. In the
  root namespace, -plugin covers all namespaces.

      $ {program} plugin reload -type=secret -plugin=my-plugin
`,
  flags: {
    mounts: { kind: 'list', usage: 'Mount paths, separated by commas; instead of -plugin.' },
    plugin: { kind: 'string', usage: 'Name of the plugin.' },
    scope: { kind: 'string', usage: '"global" also reloads on the other performance replication clusters.' },
    type: { kind: 'string', usage: 'Type of -plugin in the root namespace: "auth", "database" or "secret".' },
  },
  async run(call) {
    exactly(0, call.args);
    const { plugin, scope, type } = call.flags;
    const mounts = call.flags.mounts.flatMap((paths) => paths.split(','));
    if ((plugin === '') === (mounts.length === 0))
      throw new Failure(1, 'Must specify exactly one of -plugin or -mounts');
    if (type !== '' && plugin === '') throw new Failure(1, 'Cannot specify -type with -mounts');
    const kind = type === '' ? 'unknown' : pluginType(type);
    const client = await call.connect();
    const secret = await orFail(
      'Error reloading plugin/mounts',
      plugin !== '' && client.namespace === ''
        ? client.write(`sys/plugins/reload/${kind}/${plugin}`, { scope })
        : client.write('sys/plugins/reload/backend', { plugin, mounts, scope }),
    );
    if (secret !== undefined) printWarnings(call.terminal, secret);
    const what = plugin === '' ? `mounts: [${mounts.join(' ')}]` : `plugin: ${plugin}`;
    const id = textOf(secret?.data?.get('reload_id'));
    call.terminal.output(
      scope === '' ? `Success! Reloaded ${what}` : `Success! Reloading ${what}, reload_id: ${id}`,
    );
  },
});

export const pluginReloadStatus = command({
  name: 'plugin reload-status',
  synopsis: 'Show the result of a global reload',
  help: `
Usage: {program} plugin reload-status [options] RELOAD_ID

  Shows this cluster's result of a reload with -scope=global. Ask each cluster
  of a performance replication set.

      $ {program} plugin reload-status 5b1e07c2-93d4-4a68-b7f0-2c84e6a19d35
`,
  async run(call) {
    const id = exactly(1, call.args).trim();
    const client = await call.connect();
    const secret = await orFail(
      'Error retrieving plugin reload status',
      client.read('sys/plugins/reload/backend/status', { reload_id: id }),
    );
    const rows = [...mapOf(secret?.data?.get('results'))].map(([cluster, result]) => {
      const error = textOf(mapOf(result).get('error'));
      return [textOf(mapOf(result).get('timestamp')), cluster, String(error === ''), error];
    });
    call.terminal.output(
      rows.length === 0
        ? 'This cluster has no result for that reload.'
        : table([['Time', 'Participant', 'Success', 'Message'], ...rows]),
    );
    return 0;
  },
});
