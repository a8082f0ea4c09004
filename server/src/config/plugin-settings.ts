/** The plugin settings. */
import { existsSync } from 'node:fs';
import { resolve } from 'node:path';
import type { Environment } from './assemble.ts';
import type { Findings } from './findings.ts';
import type { Settings } from './settings.ts';

export type PluginConfig = {
  /** Absolute. */
  readonly directory: string;
  readonly tmpdir?: string | undefined;
  /** The required owner and permissions of the directory and of each binary. */
  readonly uid?: number | undefined;
  readonly mode?: number | undefined;
  /** The environment variables that this node passes to each plugin. Secret. */
  readonly variables?: Readonly<Record<string, string>>;
  /** The names of the proxy variables (PROXY_VARIABLES) that are set in the server's environment. */
  readonly proxies?: readonly string[];
};

const PROXY_VARIABLES = ['HTTPS_PROXY', 'https_proxy', 'HTTP_PROXY', 'http_proxy', 'ALL_PROXY', 'all_proxy'];
/** Variables that the plugin handshake sets, and that cannot be configured. */
const RESERVED =
  /^(?:PLUGIN_(?:CLIENT_CERT|PROTOCOL_VERSIONS|MULTIPLEX_GRPC|UNIX_SOCKET_DIR)|(?:VAULT|BAO)_(?:(?:BACKEND|DATABASE)_PLUGIN|PLUGIN_(?:AUTOMTLS_ENABLED|METADATA_MODE)|UNWRAP_TOKEN|VERSION))$/;

/** Builds the plugin configuration. Returns undefined if there is no `plugin_directory`. */
export function pluginsOf(
  settings: Settings,
  environment: Environment,
  findings: Findings,
): PluginConfig | undefined {
  const {
    pluginDirectory: given,
    pluginTmpdir: tmpdir,
    pluginFileUid: uid,
    pluginFilePermissions: mode,
  } = settings;
  const variables = variablesOf(settings, environment, findings);
  if (!given?.value) return undefined;
  if (uid && !/^\d{1,10}$/.test(uid.value))
    findings.problem(uid.place, '"plugin_file_uid" must be a numeric user ID');
  if (mode && !/^0?[0-7]{1,3}$/.test(mode.value))
    findings.problem(mode.place, '"plugin_file_permissions" must be an octal mode such as "0750"');
  const directory = resolve(given.value);
  // Only a warning, because the directory may be created later.
  if (!existsSync(directory))
    findings.warning(given.place, `"plugin_directory" ${directory} does not exist: no plugin can run`);
  return {
    directory,
    tmpdir: tmpdir && resolve(tmpdir.value),
    uid: uid && Number(uid.value),
    mode: (mode && Number.parseInt(mode.value, 8)) || undefined,
    variables,
    proxies: PROXY_VARIABLES.filter((name) => environment[name]),
  };
}

/** `NAME` takes the server's value, and `NAME=value` sets one. Messages quote no value. */
function variablesOf(
  { pluginEnvironment: given }: Settings,
  environment: Environment,
  findings: Findings,
): Record<string, string> {
  if (given === undefined) return {};
  const variables = new Map<string, string>();
  for (const [at, entry] of given.value.entries()) {
    const [, name, value] = /^([A-Za-z_]\w*)(?:=([^\0]*))?$/.exec(entry) ?? [];
    const problem = (text: string) => `entry ${at + 1} of "plugin_environment" ${text}`;
    if (name === undefined) findings.problem(given.place, problem('must be NAME or NAME=value'));
    else if (RESERVED.test(name))
      findings.problem(given.place, problem(`sets ${name}, which belongs to the plugin protocol`));
    else if ((value ?? environment[name]) === undefined)
      findings.warning(given.place, problem(`names ${name}, which the server's environment lacks`));
    else variables.set(name, value ?? environment[name] ?? '');
  }
  return Object.fromEntries(variables);
}
