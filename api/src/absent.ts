/**
 * Vault features that Holdfast lacks, each with an alternative. The CLI and the server use these sentences in errors, and
 * docs/clients.md lists them. Delete a row when its feature is implemented.
 */
import { howToInstall, originOf } from './known-plugins.ts';

export type Absent = {
  /** A command, a mount type, or a path prefix. */
  readonly name: string;
  /** The alternative or explanation, worded to follow a colon. */
  readonly instead: string;
};

const OTHER_SERVER = 'keep a Vault or OpenBao server for it alongside this one';
const FOR_PEOPLE = 'use oidc with your identity provider, or userpass';
const FOR_MACHINES = 'use jwt with the identity token of the platform, or approle, kubernetes or cert';
const PLAIN_BINARY = 'copy the binary of the plugin to plugin_directory, and register it';
const COUNTS = 'sys/metrics counts tokens and leases';
const MORE_NODES =
  'nodes with storage "raft" form a cluster by retry_join; a second site joins with "write sys/replication/dr/secondary/enable token=TOKEN"';
const NO_LICENSE = 'Holdfast needs no license';

/** Missing commands with their exit codes. As in Vault, local commands exit with 1 and those that call a server with 2. */
export const ABSENT_COMMANDS: readonly (Absent & { readonly code: 1 | 2 })[] = [
  { name: 'agent', code: 1, instead: 'run Vault Agent, which works with this server' },
  { name: 'debug', code: 1, instead: "run Vault's debug command, which works with this server" },
  { name: 'hcp', code: 1, instead: 'set VAULT_ADDR to the address of the server' },
  { name: 'license', code: 2, instead: NO_LICENSE },
  { name: 'monitor', code: 2, instead: "run Vault's monitor command, which works with this server" },
  { name: 'operator usage', code: 2, instead: COUNTS },
  { name: 'operator utilization', code: 2, instead: COUNTS },
  { name: 'plugin init', code: 1, instead: PLAIN_BINARY },
  { name: 'plugin runtime', code: 2, instead: PLAIN_BINARY },
  { name: 'proxy', code: 1, instead: 'run Vault Proxy, which works with this server' },
  { name: 'transform', code: 2, instead: OTHER_SERVER },
];

/** Missing secrets engine types, as given to `secrets enable`. */
export const ABSENT_ENGINES: readonly Absent[] = [
  { name: 'ad', instead: 'use the ldap engine with schema=ad, which replaces it in Vault too' },
  ...[
    'alicloud',
    'azure',
    'consul',
    'gcp',
    'kubernetes',
    'mongodbatlas',
    'nomad',
    'rabbitmq',
    'terraform',
  ].map((name) => ({ name, instead: 'generate the credentials with a job, and keep them in a kv mount' })),
  ...['gcpkms', 'keymgmt', 'kmip', 'transform'].map((name) => ({ name, instead: OTHER_SERVER })),
];

/** Missing auth method types, as given to `auth enable`. */
export const ABSENT_AUTH_METHODS: readonly Absent[] = [
  ...['alicloud', 'azure', 'cf', 'gcp', 'oci', 'pcf'].map((name) => ({
    name,
    instead: FOR_MACHINES,
  })),
  { name: 'aws-ec2', instead: 'use aws, its current name, with -path=aws-ec2 to keep the path' },
  ...['kerberos', 'okta', 'radius', 'saml'].map((name) => ({
    name,
    instead: FOR_PEOPLE,
  })),
];

/** Missing options of the `server` command. */
export const ABSENT_SERVER_OPTIONS: readonly Absent[] = ['-dev-four-cluster', '-dev-three-node'].map(
  (name) => ({ name, instead: MORE_NODES }),
);

/** Missing API paths. Each name is a prefix of whole path segments. */
export const ABSENT_PATHS: readonly Absent[] = [
  ...['duo', 'okta', 'pingid'].map((name) => ({
    name: `identity/mfa/method/${name}`,
    instead:
      'use identity/mfa/method/totp, or oidc with an identity provider that asks for the second factor',
  })),
  { name: 'sys/activation-flags', instead: 'every feature works without an activation' },
  { name: 'sys/config/control-group', instead: 'do not grant the policy to any single person' },
  { name: 'sys/config/reload', instead: 'send SIGHUP to the server' },
  { name: 'sys/config/ui/custom-messages', instead: 'notify the users by mail or chat' },
  { name: 'sys/control-group', instead: 'do not grant the policy to any single person' },
  { name: 'sys/experiments', instead: 'there are no experiments to turn on' },
  { name: 'sys/internal/counters', instead: COUNTS },
  { name: 'sys/internal/inspect', instead: 'sys/mounts and sys/auth show where each path leads' },
  { name: 'sys/license', instead: NO_LICENSE },
  { name: 'sys/managed-keys', instead: OTHER_SERVER },
  { name: 'sys/mfa/method', instead: 'require the second factor at login (identity/mfa)' },
  { name: 'sys/plugins/runtimes', instead: PLAIN_BINARY },
  { name: 'sys/policies/egp', instead: 'express it in an ACL policy (sys/policies/acl)' },
  { name: 'sys/policies/rgp', instead: 'express it in an ACL policy (sys/policies/acl)' },
  // The Node.js profiler blocks the process while it starts, for a time that grows with the memory in use.
  {
    name: 'sys/pprof',
    instead: 'sys/metrics shows what the process does, and sys/in-flight-req the requests',
  },
  { name: 'sys/sync', instead: 'copy secrets with a job' },
];

/** Returns the row that matches `words`, or a prefix of them that ends at `separator`. Undefined when no row matches. */
export function findAbsent<A extends Absent>(
  rows: readonly A[],
  words: string,
  separator: string,
): A | undefined {
  return rows.find(({ name }) => words === name || words.startsWith(name + separator));
}

export function notInHoldfast({ instead }: Absent): string {
  return `not in Holdfast: ${instead}`;
}

/** Returns the row for a missing mount type, with the plugin that provides it. Undefined when Vault lacks the type too. */
export function absentType(kind: 'auth' | 'secret', name: string): Absent | undefined {
  const absent = findAbsent(kind === 'auth' ? ABSENT_AUTH_METHODS : ABSENT_ENGINES, name, '/');
  if (absent === undefined || originOf({ kind, name }) === undefined) return absent;
  return { name, instead: `${absent.instead}; or ${howToInstall({ kind, name })}` };
}
