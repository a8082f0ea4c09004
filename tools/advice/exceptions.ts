/** The advice that does not succeed in one process, and why. */

export type Elsewhere = {
  readonly pattern: RegExp;
  readonly why: string;
  /** The file that runs the command with arguments of its own, and a text in it that shows this. */
  readonly runBy?: readonly [file: string, text: string];
};

/** Pages whose blocks start servers. Another test runs them in a real shell, and compares their output. */
export const TUTORIALS: Readonly<Record<string, string>> = {
  'docs/guide.md': 'tests/acceptance/docs-guide.test.ts',
  'docs/performance-replication.md': 'tests/acceptance/hosts/mount-filter.test.ts',
};

/** Only our own flags, and the names of npm's scripts, are checked here. */
export const ELSEWHERE: readonly Elsewhere[] = [
  {
    pattern: /^holdfast server -dev/,
    why: 'takes over its process',
    runBy: ['server/src/main.test.ts', "'-dev-root-token-id=root'"],
  },
  {
    pattern: /^holdfast server -config/,
    why: 'takes over its process',
    runBy: ['server/src/main.test.ts', '`-config='],
  },
  { pattern: /^lego /, why: 'an ACME client', runBy: ['tests/acceptance/hosts/acme.test.ts', '--eab --kid'] },
  {
    pattern: /^vault debug/,
    why: "Vault's program",
    runBy: ['tests/acceptance/hosts/vault-debug.test.ts', "'debug'"],
  },
  {
    pattern: /^vault monitor/,
    why: "Vault's program",
    runBy: ['tests/acceptance/hosts/vault-debug.test.ts', "'monitor', '-log-level=debug'"],
  },
  {
    pattern: /^vault operator migrate/,
    why: "Vault's program",
    runBy: ['tests/acceptance/convert/old-data.test.ts', "'operator', 'migrate'"],
  },
  { pattern: /^(vault server|bao namespace delete)$/, why: 'named, but not recommended' },
  { pattern: /^npm /, why: 'a script of this repository' },
  { pattern: /^(helm|kubectl) /, why: 'needs a Kubernetes cluster' },
  { pattern: /^source /, why: 'built into the shell' },
];

/** A command that reports a finding by its exit code, and its output. */
export const FINDINGS: readonly (readonly [command: RegExp, output: RegExp])[] = [
  [/lost-rekey$/, /never reached/],
  [/^pki health-check pki$/, /Auto-tidy is disabled/],
  [/^operator diagnose/, /\[ warning \] Holdfast Diagnose/],
];

/** These fail whatever the exit code, and whatever is listed above. */
export const MISTAKE =
  /unsupported (path|operation)|no handler for route|unrecognized parameter|flags must be provided before|flag provided but not defined|(Too many|Not enough) arguments|permission denied|path disabled in replication/;
