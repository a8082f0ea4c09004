/** Test files that take turns in CI. A file belongs here only if other tests cover its feature in every run. */
import { shareOn } from './campaign.ts';

type Rotation = {
  readonly files: readonly string[];
  /** Each file runs once in this many days. */
  readonly days: number;
};

function testsIn(folder: string, names: string): readonly string[] {
  return names.split(' ').map((name) => `${folder}/${name}.test.ts`);
}

export const ROTATIONS: readonly Rotation[] = [
  // Comparisons with OpenBao. Each engine and auth method has its own unit and acceptance tests.
  {
    files: testsIn(
      'tests/acceptance/hosts/openbao',
      'approle cert database identity jwt known-paths lockout mistakes one-time pki transit',
    ),
    days: 3,
  },
  // LDAP against Samba, and its import from Vault. openldap.test.ts runs the auth method and the engine in every run.
  { files: testsIn('tests/acceptance/ldap', 'samba import'), days: 2 },
  // Tours of replication and failover in the browser. screens.test.ts opens their pages in every run.
  { files: testsIn('web/e2e', 'auto-failover disaster failover from-vault guide mount-filter'), days: 4 },
  // Pages of single engines, auth methods and tasks. screens.test.ts opens them, and daily.test.ts runs their shared forms.
  {
    files: testsIn(
      'web/e2e',
      'access aws aws-auth database filter haste ldap leaving mfa namespaces oidc-provider one-time operations pgp pki quotas raft replication stranded summaries tasks token-roles transit',
    ),
    days: 4,
  },
  // Single engines and auth methods on real servers. Each has unit tests, which also replicate every one of its writes.
  {
    files: testsIn(
      'tests/acceptance',
      'applications approle aws cert databases/failover github hosts/acme hosts/aws-auth hosts/pki-lint hosts/ssh identity jwt mfa oidc-provider one-time pki quotas transit',
    ),
    days: 3,
  },
  // The same operations as switchover.test.ts, import.test.ts, and the tests of backups and safety, beside other programs.
  {
    files: testsIn('tests/acceptance/hosts', 'balancer bucket hooks safety switchover vault-import'),
    days: 3,
  },
  // Long stories on several nodes. The life-cycle campaign, raft.test.ts and the tests of members run every day.
  {
    files: testsIn(
      'tests/acceptance/nodes',
      'disasters alerts failover guide raft-copy replication stored-raft workflows',
    ),
    days: 4,
  },
  // Restores and warm standbys with genuine sources. snapshot.test.ts and the tests of core/src/convert run every day.
  { files: testsIn('tests/acceptance/convert', 'cluster old-data standby seals standby-cli'), days: 4 },
  // docs/guide.md by CLI and by cURL. tests/acceptance/guide.test.ts takes its five steps in every run.
  { files: testsIn('tests/acceptance', 'docs-guide hosts/guide-by-curl'), days: 2 },
];

/** The files that CI does not run on `day`. */
export function deferredOn(day: number): readonly string[] {
  return ROTATIONS.flatMap(({ files, days }) => {
    const due = shareOn(day, files, days);
    return files.filter((file) => !due.includes(file));
  });
}
