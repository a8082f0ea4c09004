/** Plugins that Vault has built in and that Holdfast runs only as external plugins: where to get them, and how to install them. */

type PluginRef = {
  readonly kind: 'auth' | 'database' | 'secret';
  readonly name: string;
  readonly version?: string;
};

type Origin = { readonly file: string; readonly repository: string };

/** HashiCorp plugins that each have their own repository. */
const HASHICORP_PLUGINS = {
  auth: ['alicloud', 'azure', 'cf', 'gcp', 'kerberos', 'oci'],
  database: ['couchbase', 'elasticsearch', 'mongodbatlas', 'oracle', 'redis-elasticache', 'snowflake'],
  secret: ['ad', 'alicloud', 'azure', 'gcp', 'gcpkms', 'kubernetes', 'mongodbatlas', 'terraform'],
};

const OPENBAO_PLUGINS = { auth: ['radius'], database: ['mongodb'], secret: ['consul', 'nomad'] };

/** Plugins whose main package is inside a server's repository, with that repository. */
const IN_SERVER: ReadonlyMap<string, string> = new Map([
  ['auth okta', 'hashicorp/vault'],
  ['database cassandra', 'openbao/openbao'],
  ['database hana', 'hashicorp/vault'],
  ['database influxdb', 'openbao/openbao'],
  ['database mssql', 'hashicorp/vault'],
  ['database redshift', 'hashicorp/vault'],
  ['secret rabbitmq', 'openbao/openbao'],
]);

/** Returns where a plugin's source code is. Undefined when no public plugin has that name. */
export function originOf({ kind, name }: PluginRef): Origin | undefined {
  const short = kind === 'database' ? name.replace(/-database-plugin$/, '') : name.replace(/^pcf$/, 'cf');
  const stem = `plugin-${kind === 'secret' ? 'secrets' : kind}-${short}`;
  if (HASHICORP_PLUGINS[kind].includes(short))
    return { file: `vault-${stem}`, repository: `github.com/hashicorp/vault-${stem}` };
  if (OPENBAO_PLUGINS[kind].includes(short))
    return { file: `openbao-${stem}`, repository: 'github.com/openbao/openbao-plugins' };
  const server = IN_SERVER.get(`${kind} ${short}`);
  return server === undefined ? undefined : { file: name, repository: `github.com/${server}` };
}

/** Returns installation advice, worded to follow a colon. */
export function howToInstall(plugin: PluginRef): string {
  const { kind, name, version } = plugin;
  const origin = originOf(plugin);
  const flags = `-sha256=SHA256 -command=${origin?.file ?? 'FILE'}${version ? ` -version=${version}` : ''}`;
  return `put the plugin${origin ? ` from ${origin.repository}` : ''} into the plugin_directory of every node, and run "holdfast plugin register ${flags} ${kind} ${name}"`;
}
