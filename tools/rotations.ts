/**
 * Test files that take turns in CI. Each names its sources, and always runs when they or the file itself changed. A file belongs
 * here only if other tests cover its feature in every run.
 */
import { dirname } from 'node:path';
import { type Selection, select } from './campaign.ts';
import { filesOf } from './parts.ts';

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
const NAMESPACES = [core('model/namespaces/', 'requests/kernel/namespaces/'), system('namespaces')];
const SEALS = [core('storage/seal/'), server('seal/')];
const WORKERS = [core('requests/workers/'), server('workers/', 'threads/')];
const PACKAGES = [
  ['packaging/', 'bin/', 'package.json', 'package-lock.json', 'tools/bootstrap.mjs', 'tools/build.ts'],
];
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

/** Long unit tests, whose sources are their own folder and `shared`. Those of every endpoint or backend are in every run. */
function unitTests(part: string, shares: number, shared: Sources): Rotation {
  const files = filesOf(part).filter((file) => !/^tests\/|\/every-|-matrix\./.test(file));
  return { files: new Map(files.map((file) => [file, [`${dirname(file)}/`, ...shared]])), shares };
}

export const ROTATIONS: readonly Rotation[] = [
  // The short unit tests of the same folders, the scenarios and the simulation are in every run.
  unitTests('exhaustive', 4, core('replication/', 'storage/')),
  unitTests('server-slow', 3, core('backup/', 'storage/', 'replication/operations/doctor/')),
  unitTests('databases', 3, [...core('storage/ledger/', 'cluster/election/'), ...server('storage/')]),
  unitTests('members', 2, [...core('cluster/raft/'), ...server('raft/')]),
  // Installations. The production shape runs the release archive in every run.
  rotation('packaging', 4, { 'from-git': PACKAGES, packages: [...PACKAGES, docs('install.md')] }),
  // Key services, platforms and tools on real servers. Each has unit tests, and the production shape has an auto seal.
  rotation('tests/acceptance', 4, {
    'audit-sockets': [server('audit/')],
    'aws-faults': [engines('aws/'), core('backends/accounts/'), server('outside/aws/')],
    'databases/engine': DATABASE,
    'databases/witness': [server('witness/')],
    'diagnose-start': [server('diagnose/', 'config/', 'start-server')],
    'import-own-access': IMPORT,
    'import-own-logins': IMPORT,
    login: [cli('login', 'transit/')],
    'mixed-seals': [...SEALS, replication('dr/keys/')],
    'namespaces-cli': [...NAMESPACES, cli('namespace')],
    'outside-faults': [server('outside/', 'seal/', 'witness/', 'backup/s3/', 'hooks/')],
    'platforms/consul': [server('registration/')],
    'platforms/ec2': [server('raft/discovery/')],
    'platforms/kubernetes': [server('registration/', 'raft/discovery/')],
    'seals/awskms': SEALS,
    'seals/azurekeyvault': SEALS,
    'seals/gcpckms': SEALS,
    'seals/pkcs11': SEALS,
    'self-init': [server('self-init'), docs('self-initialization.md')],
    'workers/edge': [...WORKERS, server('http/')],
    'workers/failures': WORKERS,
    'workers/load': WORKERS,
  }),
  // Further tours of the production shape. runbook.test.ts and the life-cycle campaign start it in every run.
  rotation('tests/production', 3, {
    browser: [pages('dr/', 'secondary/'), web('session/'), server('deploy/')],
    status: [
      ['api/src/summary/'],
      cli('operator/dr/status', 'operator/dr/known-clusters'),
      replication('operations/status/'),
    ],
  }),
  // Comparisons with OpenBao. Each engine and auth method has its own unit and acceptance tests.
  rotation('tests/acceptance/hosts/openbao', 3, {
    approle: APPROLE,
    cert: CERT,
    database: DATABASE,
    identity: IDENTITY,
    import: IMPORT,
    'import-namespaces': [...IMPORT, ...NAMESPACES],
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
    'auto-seal': [pages('start/', 'seal/')],
    aws: [pages('aws/', 'accounts/'), api('aws.ts')],
    'aws-auth': [pages('auth/'), api('aws-auth')],
    ceremony: [pages('start/', 'seal/', 'secondary/', 'dr/')],
    database: [pages('database/', 'accounts/'), api('database')],
    filter: [web('components/filter'), pages('overview/')],
    finding: [web('search/'), pages('secrets/')],
    haste: [web('forms/'), pages('secrets/')],
    ldap: [pages('ldap/', 'accounts/'), api('ldap')],
    leaving: [web('leaving/')],
    logins: [web('session/'), pages('start/')],
    'lost-rekey': [pages('dr/', 'seal/'), replication('dr/keys/')],
    mfa: [pages('mfa/'), api('identity-mfa')],
    namespaces: [pages('namespaces/'), api('sys-namespaces')],
    'oidc-provider': [pages('oidc/'), api('identity-oidc')],
    'one-time': [pages('ssh/', 'totp/'), api('ssh', 'totp')],
    operations: [pages('tasks/', 'backups/', 'dr/drill', 'replication/add-'), api('sys-backup', 'sys-drill')],
    pgp: [web('components/pgp'), pages('start/', 'seal/')],
    pki: [pages('pki/'), api('pki')],
    policy: [pages('policies/')],
    quotas: [pages('quotas/'), api('sys-quotas')],
    raft: [pages('raft/', 'start/join'), api('sys-storage-raft')],
    recover: [pages('recover/'), system('recovery/')],
    replication: [pages('replication/', 'secondary/'), api('sys-replication.ts')],
    stranded: [pages('replication/', 'secondary/stranded')],
    summaries: [web('forms/')],
    tasks: [pages('tasks/'), ['web/e2e/terminal.ts']],
    'token-roles': [pages('tokens/'), api('auth-token')],
    tools: [pages('tools/', 'seal/')],
    transit: [pages('transit/'), api('transit')],
  }),
  // Second passes over all pages. screens.test.ts and hostile.test.ts are in every run.
  rotation('web/e2e', 4, {
    forms: [web('forms/', 'components/', 'pages/'), ['web/e2e/hostile-texts.ts']],
    narrow: [web('pages/', 'shell/', 'session/', 'styles/', 'navigation', 'places')],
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
    'mount-filter': [replication('performance/'), docs('performance-replication.md')],
    'newest-primary': [server('deploy/'), system('health')],
    safety: [replication('dr/safety/', 'dr/fencing/'), docs('safety.md')],
    switchover: [
      replication('dr/forwarding', 'operations/workflows/'),
      server('http/run-at-successor', 'http/forward'),
      support('switchover-load'),
    ],
    'vault-import': IMPORT,
  }),
  // Long stories on several nodes. The life-cycle campaign and raft.test.ts are in every run.
  rotation('tests/acceptance/nodes', 4, {
    disasters: [core('cluster/raft/'), replication('dr/keys/', 'operations/workflows/')],
    alerts: [
      docs('alerts.yml', 'grafana.json'),
      server('process/metrics', 'process/prometheus'),
      support('nodes/prometheus', 'nodes/vault-metrics'),
    ],
    'backup-window': [core('backup/', 'cluster/election/membership'), server('backup/')],
    database: [core('cluster/election/'), server('storage/postgresql/')],
    events: [core('model/events/', 'requests/kernel/events/'), server('http/events/')],
    failover: [core('cluster/election/', 'cluster/lease/'), server('http/forward')],
    guide: [replication('dr/commands/', 'sync/'), support('guide-steps')],
    'raft-copy': [core('cluster/raft/'), server('raft/')],
    'raft-operator': [cli('operator/raft'), system('storage/'), core('cluster/autopilot/')],
    replication: [replication('link/', 'dr/primary/', 'dr/secondary/'), server('cluster/')],
    'stored-raft': [core('cluster/raft/', 'storage/'), server('raft/'), support('stored/')],
    'standby-reads': [core('requests/serving/', 'requests/kernel/consistency/', 'cluster/replica/')],
    streams: [server('http/', 'snapshot/')],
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
