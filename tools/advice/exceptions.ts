/** The advice that does not succeed in one process, and why. */

export type Elsewhere = {
  readonly pattern: RegExp;
  readonly why: string;
  /** The file that runs the command with arguments of its own, or an equivalent, and a text in it that shows this. */
  readonly runBy?: readonly [file: string, text: string];
};

const WORKFLOW = '.github/workflows/ci.yml';
const SCRIPT = 'a script of this repository';
const DEMOS = 'tools/demo/demo.system.test.ts';
const INSTALLATION = 'installs a package';
const PACKAGES = 'packaging/proof/packages.system.test.ts';
const RELEASE = 'packaging/proof/release.system.test.ts';
const FROM_GIT = 'packaging/proof/from-git.system.test.ts';

/** Pages with a tutorial, whose blocks start servers. Another test runs those blocks in a real shell, and compares their output. */
export const TUTORIALS: Readonly<Record<string, string>> = {
  'docs/guide.md': 'tests/acceptance/docs-guide.test.ts',
  'docs/performance-replication.md': 'tests/acceptance/mount-filter.test.ts',
};

/** Only our own flags, the names of npm's scripts and the arguments of benchmarks are checked here. The first row that matches applies. */
export const ELSEWHERE: readonly Elsewhere[] = [
  {
    pattern: /^holdfast operator dr put-back (?:-to=|.* sys\/remount$)/,
    why: 'needs a failover that has lost the move of a mount',
    runBy: ['tests/acceptance/put-back.test.ts', "'-to=shop/secret/'"],
  },
  {
    pattern: /^holdfast recover -from=staging\/ prod\//,
    why: 'needs a mount that was moved and then disabled',
    runBy: ['core/src/requests/system/recovery/provenance.test.ts', "recover('staging/', 'prod/')"],
  },
  {
    pattern: /^holdfast server -dev/,
    why: 'takes over its process',
    runBy: ['server/src/main.system.test.ts', "'-dev-root-token-id=root'"],
  },
  {
    pattern: /^holdfast plugin register .* (?:my-plugin|‹name›)$/,
    why: 'needs the binary of a plugin',
    runBy: ['cli/testdata/plugins.txt', 'plugin register -sha256='],
  },
  {
    pattern: /^holdfast server -config/,
    why: 'takes over its process',
    runBy: ['server/src/main.system.test.ts', '`-config='],
  },
  {
    pattern: /^holdfast operator deploy up( deployment\.hcl)?$/,
    why: 'needs the hosts of a deployment',
    runBy: ['tools/cluster/production.ts', "deploy('up')"],
  },
  {
    pattern: /^holdfast operator deploy up -rebuild(( -time=\S+)? deployment\.hcl)?$/,
    why: 'needs the hosts of a deployment',
    runBy: ['tests/production/procedures/backups.ts', 'operator deploy up -rebuild deployment.hcl'],
  },
  {
    pattern: /^holdfast operator dr doctor -description=deployment\.hcl$/,
    why: 'needs the hosts of a deployment',
    runBy: ['cli/src/commands/operator/dr/doctor.system.test.ts', '`-description='],
  },
  {
    pattern: /^curl .*sys\/rotate\/recovery\/init/s,
    why: 'needs a self-initialized server',
    runBy: ['tests/proof/operations/self-init.test.ts', 'sys/rotate/recovery/init'],
  },
  {
    pattern:
      /^holdfast (plugin register .* secret kubernetes$|secrets enable kubernetes$|write kubernetes\/)/,
    why: 'needs the Kubernetes plugin',
    runBy: ['tests/proof/plugins/migrants/kubernetes.ts', 'docs/plugins.md'],
  },
  {
    pattern: /^holdfast operator export(?: -(?:to|nonce)=.*)?$/,
    why: 'needs a Vault or OpenBao server as the target',
    runBy: ['tests/proof/convert/export-cli.test.ts', '`-nonce='],
  },
  { pattern: /^go install \S+\/vault-plugin-/, why: INSTALLATION },
  { pattern: /^readlink -f/, why: "part of a plugin's wrapper script" },
  { pattern: /^lego /, why: 'an ACME client', runBy: ['tests/proof/hosts/acme.test.ts', '--eab --kid'] },
  { pattern: /^terraform state rm/, why: "changes only Terraform's own state" },
  {
    pattern: /^vault debug/,
    why: "Vault's program",
    runBy: ['tests/proof/hosts/vault-debug.test.ts', "'debug'"],
  },
  {
    pattern: /^vault monitor/,
    why: "Vault's program",
    runBy: ['tests/proof/hosts/vault-debug.test.ts', "'monitor', '-log-level=debug'"],
  },
  {
    pattern: /^vault operator migrate/,
    why: "Vault's program",
    runBy: ['tests/proof/convert/old-data.test.ts', "'operator', 'migrate'"],
  },
  {
    pattern: /^(vault server|bao namespace delete|curl --data-binary|kill -9)$/,
    why: 'named, but not recommended',
  },
  { pattern: /^npm run demo -- --regions$/, why: SCRIPT, runBy: [DEMOS, "'--regions'"] },
  { pattern: /^npm run demo -- --witness$/, why: SCRIPT, runBy: [DEMOS, "'--witness'"] },
  { pattern: /^npm run demo/, why: SCRIPT, runBy: ['.ci/run', 'npm run demo\n'] },
  { pattern: /^npm test/, why: SCRIPT, runBy: ['.ci/run', 'npm test'] },
  { pattern: /^\.ci\/run\b/, why: SCRIPT, runBy: [WORKFLOW, '.ci/run\n'] },
  { pattern: /^npm run (proof|search)/, why: SCRIPT, runBy: [WORKFLOW, '"proof", "search"'] },
  { pattern: /^npm run build$/, why: SCRIPT, runBy: ['tools/suite.ts', "import('./build.ts')"] },
  { pattern: /^npm run release$/, why: SCRIPT, runBy: ['packaging/testing/release.ts', 'release-main.ts'] },
  { pattern: /^npm run release -- --sign-key /, why: SCRIPT, runBy: [RELEASE, '--sign-key='] },
  {
    pattern: /^(ssh-keygen -Y verify|sha256sum --check) /,
    why: 'needs a signed release',
    runBy: ['packaging/checksums.system.test.ts', '## Verify a release'],
  },
  { pattern: /^jq .*\.cdx\.json$/, why: 'needs a release', runBy: [RELEASE, '/^jq .*/m'] },
  { pattern: /^npm run bench/, why: 'a benchmark' },
  { pattern: /^npm run /, why: SCRIPT },
  { pattern: /^npm install -g \S+\.tgz$/, why: INSTALLATION, runBy: [PACKAGES, "['install', '--global'"] },
  { pattern: /^npm install git\+/, why: INSTALLATION, runBy: [FROM_GIT, "['install', `--prefix="] },
  { pattern: /^npm pack git\+/, why: INSTALLATION },
  { pattern: /^npx holdfast$/, why: INSTALLATION, runBy: [FROM_GIT, "['exec', '--yes'"] },
  { pattern: /^apt install \S+\.deb$/, why: INSTALLATION, runBy: [PACKAGES, "'dpkg', '--install'"] },
  { pattern: /^docker run /, why: 'needs a container runtime' },
  { pattern: /^docker build /, why: INSTALLATION, runBy: [PACKAGES, 'buildImage(RELEASE'] },
  {
    pattern: /^systemctl ((enable --now|edit|reload|restart|start|status|stop) holdfast|daemon-reload)$/,
    why: 'needs systemd',
  },
  { pattern: /^systemctl status haproxy$/, why: 'needs systemd' },
  { pattern: /^(journalctl (-u holdfast |-k$)|grep -v \^\{)/, why: 'needs the journal of systemd' },
  { pattern: /^(for host in |ls nodes$|do$|done$|ssh root@|scp )/, why: 'needs the hosts of a deployment' },
  {
    pattern:
      /^(helm (repo add|install|upgrade|uninstall)|kubectl (create|apply|get|patch|annotate|rollout|delete)) /,
    why: 'needs a Kubernetes cluster',
  },
  { pattern: /^etcdctl alarm (list|disarm)$/, why: 'needs an etcd cluster with a corrupt member' },
  {
    pattern: /^(mkdir -p raft|touch raft\/isolated)$/,
    why: 'needs a copy of a Raft node',
    runBy: ['tests/acceptance/nodes/raft-copy.test.ts', "'raft/isolated'"],
  },
  { pattern: /^(source |type -a vault$|ulimit -n$)/, why: 'built into the shell' },
];

/** A command that reports a finding by its exit code, and its output. */
export const FINDINGS: readonly (readonly [command: RegExp, output: RegExp])[] = [
  [/lost-rekey$/, /never reached/],
  [/^pki health-check pki$/, /Auto-tidy is disabled/],
  [/^operator dr doctor -strict$/, /The address is plain HTTP/],
  [/^operator diagnose/, /\[ warning \] Holdfast Diagnose/],
];

/** These fail whatever the exit code, and whatever is listed above. */
export const MISTAKE =
  /unsupported (path|operation)|no handler for route|unrecognized parameter|flags must be provided before|flag provided but not defined|(Too many|Not enough) arguments|permission denied|path disabled in replication/;
