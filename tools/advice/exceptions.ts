/** The advice that does not succeed in one process, and why. */

export type Elsewhere = { readonly pattern: RegExp; readonly why: string; readonly test: string | undefined };

/** Pages whose blocks start servers. Another test runs them in a real shell, and compares their output. */
export const TUTORIALS: Readonly<Record<string, string>> = {
  'docs/guide.md': 'tests/acceptance/docs-guide.test.ts',
  'docs/performance-replication.md': 'tests/acceptance/hosts/mount-filter.test.ts',
};

/** Only the names and flags of these are checked here. `test` runs the command, with arguments of its own. */
export const ELSEWHERE: readonly Elsewhere[] = (
  [
    [/^(holdfast|vault) server(?! -h)/, 'starts a server', 'server/src/main.test.ts'],
    [/^holdfast operator diagnose/, 'opens ports and storage', 'tests/acceptance/diagnose.test.ts'],
    [/^holdfast operator migrate/, 'needs two storage backends', 'server/src/migrate/migrate.test.ts'],
    [/^holdfast ssh/, 'needs ssh and sshd', 'tests/acceptance/hosts/ssh.test.ts'],
    [
      /^holdfast login -method=oidc/,
      'needs a browser and a fixed port',
      'cli/src/commands/login/oidc.test.ts',
    ],
    [/^holdfast login -method=cert/, 'needs a TLS listener', 'tests/acceptance/cert.test.ts'],
    [/^holdfast login -method=kubernetes/, 'reads the token file of a pod', 'cli/src/transcripts.test.ts'],
    [
      /^holdfast (login -method=aws|write auth\/aws\/login)/,
      "needs the machine's AWS identity",
      'tests/acceptance/hosts/aws-auth.test.ts',
    ],
    [
      /^holdfast .* restore .*\/var\/lib\/vault/,
      "needs Vault's file storage",
      'tests/acceptance/convert/old-data.test.ts',
    ],
    [/^lego /, 'an ACME client', 'tests/acceptance/hosts/acme.test.ts'],
    [
      /^vault (debug|monitor|agent|proxy|operator migrate)|^bao /,
      "for Vault's or OpenBao's own program",
      undefined,
    ],
    [/^(npm|helm|kubectl|source) /, 'another program', undefined],
  ] as const
).map(([pattern, why, test]) => ({ pattern, why, test }));

/** A command, and the refusal in which it ends because the state that it is meant for is not arranged. */
export const REFUSALS: readonly (readonly [RegExp, RegExp])[] = [
  [/lost-rekey/, /has not stopped at a lost rekey/],
  [/ doctor/, /nothing listens on that port/],
  [/performance put-back/, /There are no stranded writes here/],
  [/raft join provider=/, /no other node was found/],
  [/^pki health-check/, /has never run/],
  [/sys\/mfa\/validate/, /invalid request ID/],
  [/source key/, /No key share is needed now/],
  [/restore -status/, /has converted no Vault or OpenBao snapshot/],
];

/** These fail whatever the exit code, and whatever is listed above. */
export const MISTAKE =
  /unsupported (path|operation)|no handler for route|unrecognized parameter|flags must be provided before|flag provided but not defined|(Too many|Not enough) arguments|permission denied|path disabled in replication/;
