/** What each command presupposes. Patterns match a command line without the program's name. */
import { MemoryWitness } from '@holdfast/core/replication/dr/witness/testing/memory-witness';
import * as clusters from './clusters.ts';
import { mount, PERFORMANCE, prepareWith, primary } from './clusters.ts';
import * as logins from './logins.ts';
import * as machine from './machine.ts';
import { prober } from './prober.ts';
import type { Site, Step, World } from './world.ts';

export const PASSWORD = 'correct-horse';

const engineering = commands('namespace create engineering');
const payments = commands('namespace create -namespace=engineering payments');

/** Every row that matches is applied, once in a world. */
const PREPARATIONS: readonly (readonly [RegExp, Step])[] = [
  [/-recovery-|-target=recovery|sealwrap/, clusters.autoSeal],
  [/auto-failover/, async (world) => Object.assign(world.deps, { witness: new MemoryWitness() })],
  [/autocomplete/, async (world) => world.writeFile('.bashrc', '')],
  [
    /primary_cluster_addr=/,
    async ({ network }) => network.balance('vault.site-a.example.com:8201', 'frankfurt.test:8201'),
  ],
  [/dr\/primary\/secondary-token/, clusters.drPrimary],
  [/dr hooks/, hook],
  [/ doctor/, prober],
  [/dr doctor/, clusters.drPrimary],
  [/dr doctor(?: -strict)?$/, clusters.secondary],
  [/^operator diagnose/, machine.configuration],
  [/^operator migrate/, machine.migration],
  [/^kv |^events |^(?!secrets enable).*[ =]secret\b(?![-_])|^operator import/, clusters.withSecrets],
  [
    /^kv .*-(versions?|cas)=[23]/,
    commands('kv put secret/foo a=2', 'kv put secret/foo a=3', 'kv put secret/app/db a=2'),
  ],
  [
    /^(read|list) .*cubbyhole/,
    commands('write cubbyhole/my-secret password=1', 'write cubbyhole/my-app/db a=1'),
  ],
  [
    /^policy read/,
    async (world) => (await world.once(primary)).write('sys/policies/acl/my-policy', { policy: '#' }),
  ],
  [
    /^token create .*-role/,
    commands(
      'write -f auth/token/roles/failover-handler',
      'write -f auth/token/roles/app',
      'write -f auth/token/roles/on-call',
      'write -f auth/token/roles/on-call-failover',
    ),
  ],
  [/^audit (list|disable)|audit-hash/, commands('audit enable file file_path=stdout')],
  [/^namespace (?!create (\S+ )?engineering$)(list|.*engineering)/, engineering],
  [/^namespace (delete|list|lookup|lock|unlock)/, payments],
  [/^namespace unlock/, unlockKey],
  [/-namespace=shop/, shop],
  [
    /identity\/group\/name/,
    commands('write identity/group name=staff', 'write identity/group name=pay-leads'),
  ],
  [/identity\/entity\/name/, commands('write identity/entity name=ann')],
  [/identity\/oidc\/key/, commands('write -f identity/oidc/key/app')],
  [/userpass\/|[=/]userpass|locked-users/, userpass],
  [/identity\/lookup\/entity/, commands(`write auth/userpass/login/ann password=${PASSWORD}`)],
  [/my-method/, mount('auth/my-method', 'userpass')],
  [/[=/]approle/, approle],
  [/auth\/oidc|=oidc/, logins.provider],
  [/=oidc/, logins.oidc],
  [/=kubernetes/, logins.kubernetes],
  [/auth\/cert|=cert /, logins.clientCertificate],
  [/auth\/oidc/, mount('auth/oidc', 'oidc')],
  [/=github/, mount('auth/github', 'github', { config: { organization: 'acme' } })],
  [/ldap/, directory],
  [
    /auth\/ldap|=ldap /,
    mount('auth/ldap', 'ldap', {
      config: { url: 'ldap://ldap.test', userdn: 'ou=people,dc=example,dc=org', userattr: 'uid' },
    }),
  ],
  [/ aws\//, mount('aws', 'aws')],
  [/aws\/static-roles/, async ({ aws }) => aws.addUser('backup')],
  [/auth\/aws\/role|-method=aws/, logins.aws],
  [/ database\/|tune .* database/, database],
  [/ transit\//, mount('transit', 'transit', { 'keys/app': {}, 'keys/autounseal': {} })],
  [/ totp\//, mount('totp', 'totp')],
  [/ ssh\//, mount('ssh', 'ssh')],
  [/^ssh/, machine.ssh],
  [
    / pki\/|^pki /,
    mount('pki', 'pki', {
      'root/generate/internal': { common_name: 'Root', issuer_name: 'root', key_type: 'ec', ttl: '87600h' },
      'roles/example': {},
      'roles/web': { allowed_domains: 'example.com', allow_subdomains: true, key_type: 'ec', ttl: '1h' },
    }),
  ],
  [/^pki health-check/, commands('write pki/tidy tidy_cert_store=true')],
  [
    /pki\/root\/replace/,
    commands('write pki/root/rotate/internal common_name=Next issuer_name=next key_type=ec'),
  ],
  [/pki_int/, mount('pki_int', 'pki')],
  [/pki_int\/issuer/, commands('pki issue pki/issuer/root pki_int common_name=Issuing key_type=ec ttl=24h')],
  [
    /^transit import-version/,
    commands('transit import transit/keys/my-key @new-key.pem type=rsa-2048 allow_rotation=true'),
  ],
  [
    /^operator dr (auto-failover|status|readiness|verdict|serving|topology|events|lag|safety)|dr\/primary\/(?!enable|secondary-token)|dr\/status|replication\/(merkle|reindex)/,
    clusters.secondary,
  ],
  [/-durability/, clusters.secondary],
  [/dr safety/, clusters.withSecrets],
  [/dr safety/, userpass],
  [
    /dr safety/,
    commands('secrets tune -durability=remote:1 secret/', 'auth tune -durability=remote:1 userpass/'),
  ],
  [/auto-failover (pause|resume)/, commands('operator dr auto-failover configure -mode=observe')],
  [/^operator performance|performance\/primary\/(?!enable)/, clusters.performancePrimary],
  [/performance filter|performance\/primary\/revoke/, filtered],
  [/^recover|dr deleted|dr backup (?!configure -to)|snapshot load(?!.*\.snap)/, clusters.backedUp],
  [/snapshot (inspect|restore|load) .*backup.snap/, commands('operator raft snapshot save backup.snap')],
  [/snapshot-load/, loadedSnapshot],
  [/snapshot restore .*before-upgrade.snap/, commands('operator raft snapshot save before-upgrade.snap')],
  [/snapshot restore .*vault.snap/, machine.vaultSnapshot],
  [/snapshot restore .*lib\/vault/, machine.vaultStorage],
  [/snapshot restore -status/, machine.restoredFromVault],
  [/drill (list|verify(?! report))/, drill],
];

/** The first row that matches gives the site. Other commands go to the primary. */
const SITES: readonly (readonly [RegExp, (world: World) => Promise<Site>])[] = [
  [/^operator init/, clusters.uninitialized],
  [/unseal.* -migrate/, clusters.migrating],
  [/unseal.*( -recover| -reset|recover=true)/, clusters.keyServiceLost],
  [/^operator raft join/, clusters.raftNewcomer],
  [/^operator raft (?!snapshot)/, clusters.raftLeader],
  [/^operator dr source enable/, clusters.besideVault],
  [/^write -f \S+dr\/secondary\/disable$|^operator dr source key/, clusters.blockedStandby],
  [/^operator dr source/, clusters.warmStandby],
  [/^operator dr (failover|promote)|dr\/secondary\/promote/, clusters.primaryLost],
  [/^operator dr (follow|rejoin|demote)|demote dr_operation_token/, clusters.fenced],
  [/^operator dr (failback|stranded.* -dr-token)/, clusters.rejoined],
  [/^operator dr stranded/, clusters.restored],
  [/^operator dr (put-back|report|drill verify report)/, clusters.newPrimary],
  [/^operator dr grace/, clusters.promoted],
  // Two rows give two worlds, so that the choice is still open when it is shown.
  [/^operator dr lost-rekey$/, clusters.lostRekey],
  [/^operator dr lost-rekey/, clusters.lostRekey],
  [/^operator performance put-back/, clusters.newPerformancePrimary],
  [/^delete \S+performance\/stranded/, clusters.rejoinedPerformancePrimary],
  [/^ssh-helper|-method=cert/, clusters.overTls],
  [/secondary\/(enable|generate-public-key$)| doctor (?!-dr-token)|^operator import/, clusters.spare],
  [/performance\/secondary\/promote/, clusters.performancePrimaryLost],
  [/performance\/secondary|performance doctor/, clusters.performanceSecondary],
  [/-dr-token|dr\/secondary|^operator dr (switchover|token|drill(?! list| verify))/, clusters.secondary],
];

/** Arranges what `command` needs, and returns the site that it is meant for. */
export async function prepare(world: World, command: string, onSecondary: boolean): Promise<Site> {
  for (const [pattern, step] of PREPARATIONS) if (pattern.test(command)) await world.once(step);
  const secondary = /performance/.test(command) ? clusters.performanceSecondary : clusters.secondary;
  // Where a sentence names a secondary, the command must work there, with or without the flag.
  const meant = onSecondary ? command.replace(/^operator dr (stranded|doctor)/, '$& -dr-token') : command;
  const site = await world.once(
    SITES.find(([pattern]) => pattern.test(meant))?.[1] ?? (onSecondary ? secondary : primary),
  );
  const [, change, peer] = /^operator raft (remove-peer|promote|demote) (\S+)$/.exec(command) ?? [];
  if (peer !== undefined) await addPeer(world, peer, change === 'promote');
  const [, ceremony] =
    /^(operator (?:rekey|generate-root)(?: -target=recovery| -dr-token)?)$/.exec(command) ?? [];
  if (ceremony !== undefined) await prepareWith(world, site, `${ceremony} -init`);
  return site;
}

/** Returns a key that is equal for commands that need the same state. */
export function stateOf(command: string): string {
  return [...PREPARATIONS, ...SITES].map(([pattern]) => Number(pattern.test(command))).join('');
}

export function userpass(world: World): Promise<unknown> {
  const users = ['admin', 'ann', 'sally', 'my-username'].map((name) => [
    `users/${name}`,
    { password: PASSWORD },
  ]);
  return mount('auth/userpass', 'userpass', Object.fromEntries(users))(world);
}

export function approle(world: World): Promise<unknown> {
  const role = {
    'role/web': { role_id: 'role-id' },
    'role/web/custom-secret-id': { secret_id: PASSWORD },
    'role/shop': {},
  };
  return mount('auth/approle', 'approle', role)(world);
}

export function database(world: World): Promise<unknown> {
  const role = { db_name: 'shop', creation_statements: 'CREATE ROLE "{{name}}"' };
  const connection = {
    plugin_name: 'postgresql-database-plugin',
    connection_url: 'postgresql://{{username}}:{{password}}@db.test/shop',
    ...{ username: 'holdfast', password: PASSWORD, allowed_roles: '*' },
  };
  return mount('database', 'database', {
    'config/shop': connection,
    'roles/readonly': role,
    'roles/reader': role,
  })(world);
}

export async function unlockKey(world: World): Promise<string> {
  for (const step of [engineering, payments]) await world.once(step);
  return (await (await world.once(primary)).write('sys/namespaces/api-lock/lock/engineering/payments'))
    .unlock_key;
}

export async function loadedSnapshot(world: World): Promise<string> {
  const load = 'operator raft snapshot load -field=snapshot_id -time=2026-03-01T03:12:00Z';
  return prepareWith(world, await world.once(clusters.backedUp), load);
}

export async function drill(world: World) {
  const site = await world.once(clusters.secondary);
  const token = `-dr-token=${clusters.OPERATION_TOKEN}`;
  await prepareWith(world, site, `operator dr drill ${token} -record=drill.json`);
  return prepareWith(world, site, `operator dr drill list ${token} -format=json`);
}

function commands(...lines: readonly string[]): Step {
  return async (world) => {
    for (const line of lines) await prepareWith(world, await world.once(primary), line);
  };
}

/** The primary is also the source of an import into the spare server. */
async function shop(world: World): Promise<void> {
  const site = await world.once(primary);
  await site.read('sys/namespaces/shop').catch(() => site.write('sys/namespaces/shop'));
  await site.write('shop/identity/entity', { name: 'checkout' });
  for (const path of ['sys/namespaces/admin', 'admin/sys/namespaces/shop']) await site.write(path);
  await (await world.once(clusters.spare)).write('sys/namespaces/shop');
}

async function hook({ deps }: World): Promise<void> {
  deps.hookEdge = {
    hooks: [
      { name: 'dns', type: 'exec', events: ['dr.promote'], run: async () => ({ error: null, output: '' }) },
    ],
  };
}

async function directory({ directory }: World): Promise<void> {
  directory.admin = 'cn=holdfast,dc=example,dc=org';
  const people = ['ann', 'sally'].map((name) => `uid=${name},ou=people`);
  const services = ['shop-app', 'ops1', 'ops2'].map((name) => `cn=${name},ou=services`);
  for (const dn of ['cn=holdfast', 'ou=services', ...people, ...services]) {
    const [attribute = '', name = ''] = dn.split(/[=,]/);
    directory.put(`${dn},dc=example,dc=org`, { [attribute]: [name], userpassword: [PASSWORD] });
  }
}

async function filtered(world: World): Promise<void> {
  for (const path of ['eu-data', 'app']) await mount(path, 'kv')(world);
  await world.once(clusters.performanceSecondary);
  await (await world.once(primary)).write(`${PERFORMANCE}/primary/paths-filter/us`, {
    mode: 'deny',
    paths: ['eu-data/'],
  });
}

async function addPeer(world: World, name: string, non_voter: boolean): Promise<void> {
  const nodes = await world.once(clusters.raftNodes);
  const [leader] = nodes.nodes;
  if (leader && !nodes.nodes.some((node) => node.name === name))
    await nodes.startJoined(name, leader, { non_voter });
}
