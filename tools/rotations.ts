/**
 * Test files that take turns in CI. Each names its sources, and always runs when they or the file itself changed. A file belongs
 * here only if other tests cover its feature in every run.
 */
import { type Selection, select } from './campaign.ts';

type Sources = readonly string[];

type Rotation = {
  /** The path prefixes of each file's sources. */
  readonly files: ReadonlyMap<string, Sources>;
  /** A commit runs at least one of this many shares of the files. */
  readonly shares: number;
};

/** Returns a function that puts `folder` before each name. */
function below(folder: string): (...names: readonly string[]) => Sources {
  return (...names) => names.map((name) => `${folder}/${name}`);
}

const api = below('api/src/endpoints');
const core = below('core/src');
const auth = below('core/src/backends/auth');
const engines = below('core/src/backends/engines');
const system = below('core/src/requests/system');
const replication = below('core/src/replication');
const server = below('server/src');
const cli = below('cli/src/commands');
const web = below('web/src');
const pages = below('web/src/pages');
const docs = below('docs');
const support = below('tests/acceptance');

const APPROLE = [auth('approle/'), api('approle')];
const CERT = [auth('cert/'), api('cert'), core('base/x509/')];
const DATABASE = [
  engines('database/'),
  api('database'),
  core('backends/accounts/'),
  server('outside/databases/'),
];
const IDENTITY = [engines('identity/'), api('identity'), core('model/identity/')];
const JWT = [auth('jwt/', 'jose/', 'kubernetes/'), api('jwt', 'kubernetes')];
const LDAP = [
  auth('ldap/'),
  engines('ldap/'),
  api('ldap'),
  core('backends/directory/'),
  server('outside/directories/'),
  support('ldap/'),
];
const ONE_TIME = [engines('ssh/', 'totp/'), api('ssh', 'totp')];
const PKI = [engines('pki/'), api('pki'), core('base/x509/')];
const TRANSIT = [engines('transit/'), api('transit')];
const PLUGINS = [
  core('backends/plugins/', 'requests/kernel/plugins/'),
  system('plugins/'),
  server('plugins/'),
  ['tests/plugins/'],
];
const IMPORT = [cli('operator/import/'), system('import/')];
const GUIDE = [docs('guide.md'), support('docs-guide.ts'), replication('dr/commands/')];

function rotation(
  folder: string,
  shares: number,
  tests: Readonly<Record<string, readonly Sources[]>>,
): Rotation {
  const files = Object.entries(tests).map(
    ([name, sources]) => [`${folder}/${name}.test.ts`, sources.flat()] as const,
  );
  return { files: new Map(files), shares };
}

export const ROTATIONS: readonly Rotation[] = [
  // Comparisons with OpenBao. Each engine and auth method has its own unit and acceptance tests.
  rotation('tests/acceptance/hosts/openbao', 3, {
    approle: APPROLE,
    cert: CERT,
    database: DATABASE,
    identity: IDENTITY,
    jwt: JWT,
    'known-paths': [['tools/coverage/']],
    lockout: [auth('lockout/', 'userpass/'), system('locked-users')],
    mistakes: [core('requests/kernel/validation/'), ['api/src/endpoints/']],
    'one-time': ONE_TIME,
    pki: PKI,
    transit: TRANSIT,
  }),
  // LDAP against Samba, and its import from Vault. openldap.test.ts runs the auth method and the engine in every run.
  rotation('tests/acceptance/ldap', 2, { samba: LDAP, import: [...LDAP, ...IMPORT] }),
  // Tours of replication and failover in the browser. screens.test.ts opens their pages in every run.
  rotation('web/e2e', 4, {
    'auto-failover': [pages('dr/auto-failover/', 'dr/witness'), api('sys-replication-auto-failover')],
    disaster: [pages('dr/', 'secondary/'), ['web/e2e/disaster.ts']],
    failover: [pages('dr/', 'secondary/'), api('sys-replication-failover')],
    'from-vault': [pages('restore/', 'source/'), api('sys-replication-source')],
    guide: [pages('replication/', 'secondary/', 'start/')],
    'mount-filter': [pages('performance/'), api('sys-replication-performance')],
  }),
  // Pages of single engines, auth methods and tasks. screens.test.ts opens them, and daily.test.ts runs their shared forms.
  rotation('web/e2e', 4, {
    access: [pages('auth/', 'identity/'), api('identity.ts', 'sys-auth', 'sys-locked-users')],
    aws: [pages('aws/', 'accounts/'), api('aws.ts')],
    'aws-auth': [pages('auth/'), api('aws-auth')],
    database: [pages('database/', 'accounts/'), api('database')],
    filter: [web('components/filter'), pages('overview/')],
    haste: [web('forms/'), pages('secrets/')],
    ldap: [pages('ldap/', 'accounts/'), api('ldap')],
    leaving: [web('leaving/')],
    mfa: [pages('mfa/'), api('identity-mfa')],
    namespaces: [pages('namespaces/'), api('sys-namespaces')],
    'oidc-provider': [pages('oidc/'), api('identity-oidc')],
    'one-time': [pages('ssh/', 'totp/'), api('ssh', 'totp')],
    operations: [pages('tasks/', 'backups/', 'dr/drill', 'replication/add-'), api('sys-backup', 'sys-drill')],
    pgp: [web('components/pgp'), pages('start/', 'seal/')],
    pki: [pages('pki/'), api('pki')],
    quotas: [pages('quotas/'), api('sys-quotas')],
    raft: [pages('raft/', 'start/join'), api('sys-storage-raft')],
    replication: [pages('replication/', 'secondary/'), api('sys-replication.ts')],
    stranded: [pages('replication/', 'secondary/stranded')],
    summaries: [web('forms/')],
    tasks: [pages('tasks/'), ['web/e2e/terminal.ts']],
    'token-roles': [pages('tokens/'), api('auth-token')],
    transit: [pages('transit/'), api('transit')],
  }),
  // Single engines and auth methods on real servers. Each has unit tests, which also replicate every one of its writes.
  rotation('tests/acceptance', 3, {
    applications: [docs('applications.md', 'transit.md'), cli('login', 'transit/')],
    approle: APPROLE,
    aws: [
      engines('aws/'),
      api('aws.ts'),
      core('backends/accounts/'),
      server('outside/aws/'),
      support('moto', 'iam'),
    ],
    cert: CERT,
    'databases/failover': DATABASE,
    github: [auth('github/'), api('github')],
    'hosts/acme': PKI,
    'hosts/aws-auth': [auth('aws/'), api('aws-auth'), server('outside/aws/'), cli('login/aws')],
    'hosts/pki-lint': PKI,
    'hosts/sdks': [...APPROLE, docs('sdks.md'), ['tests/plugins/go/go.mod']],
    'hosts/ssh': [engines('ssh/'), api('ssh'), cli('ssh'), support('hosts/sshd')],
    identity: IDENTITY,
    jwt: JWT,
    mfa: [...IDENTITY, system('mfa/'), cli('login/mfa')],
    'oidc-provider': IDENTITY,
    'one-time': ONE_TIME,
    pki: [...PKI, cli('pki/')],
    quotas: [core('requests/kernel/quotas/'), system('quotas/'), api('sys-quotas')],
    transit: TRANSIT,
  }),
  // The same operations as switchover.test.ts, import.test.ts, and the tests of backups and safety, beside other programs.
  rotation('tests/acceptance/hosts', 3, {
    balancer: [replication('link/'), server('cluster/')],
    bucket: [core('backup/'), server('backup/')],
    hooks: [replication('operations/hooks/'), server('hooks/'), support('hook-examples')],
    safety: [replication('dr/safety/', 'dr/fencing/'), docs('safety.md')],
    switchover: [
      replication('dr/forwarding', 'operations/workflows/'),
      server('http/run-at-successor', 'http/forward'),
      support('switchover-load'),
    ],
    'vault-import': IMPORT,
  }),
  // Long stories on several nodes. The life-cycle campaign, raft.test.ts and the tests of members are in every run.
  rotation('tests/acceptance/nodes', 4, {
    disasters: [core('cluster/raft/'), replication('dr/keys/', 'operations/workflows/')],
    alerts: [
      docs('alerts.yml', 'grafana.json'),
      server('process/metrics', 'process/prometheus'),
      support('nodes/prometheus', 'nodes/vault-metrics'),
    ],
    'backup-window': [core('backup/', 'cluster/election/membership'), server('backup/')],
    failover: [core('cluster/election/', 'cluster/lease/'), server('http/forward')],
    guide: [replication('dr/commands/', 'sync/'), support('guide-steps')],
    'raft-copy': [core('cluster/raft/'), server('raft/')],
    replication: [replication('link/', 'dr/primary/', 'dr/secondary/'), server('cluster/')],
    'stored-raft': [core('cluster/raft/', 'storage/'), server('raft/'), support('stored/')],
    workflows: [replication('operations/workflows/', 'dr/safety/')],
  }),
  // Restores and warm standbys with genuine sources. snapshot.test.ts and the tests of core/src/convert are in every run.
  rotation('tests/acceptance/convert', 4, {
    cluster: [core('convert/restore/', 'convert/run/'), server('snapshot/')],
    'old-data': [core('convert/converters/')],
    standby: [core('convert/standby/'), replication('dr/source/')],
    seals: [core('convert/source/'), server('seal/')],
    'standby-cli': [
      docs('warm-standby.md', 'alerts.yml'),
      replication('dr/source/'),
      cli('operator/dr/source'),
    ],
  }),
  // Plugins beside genuine Vault. containment.test.ts runs a real binary in every run.
  rotation('tests/plugins', 2, {
    contract: PLUGINS,
    migration: [...PLUGINS, core('convert/'), engines('database/'), docs('plugins.md')],
  }),
  // Interruptions of `deploy up`. The production shape runs the command itself in every run.
  rotation('tests', 2, {
    'acceptance/deploy/up': [cli('operator/deploy/'), support('deploy/small-pair')],
    'production/up': [cli('operator/deploy/')],
  }),
  // docs/guide.md by CLI and by cURL. tests/acceptance/guide.test.ts takes its five steps in every run.
  rotation('tests/acceptance', 2, { 'docs-guide': GUIDE, 'hosts/guide-by-curl': GUIDE }),
];

/** The files that CI leaves to other commits. */
export function deferredBy(selection: Selection): readonly string[] {
  return ROTATIONS.flatMap(({ files, shares }) => {
    const due = new Map(select(selection, [...files], shares, ([file, sources]) => [file, ...sources]));
    return [...files.keys()].filter((file) => !due.has(file));
  });
}
