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
  { files: testsIn('web/e2e', 'disaster failover guide mount-filter'), days: 4 },
  // Long stories on several nodes. The life-cycle campaign, raft.test.ts and the tests of members run every day.
  {
    files: testsIn(
      'tests/acceptance/nodes',
      'disasters failover guide raft-copy replication stored-raft workflows',
    ),
    days: 4,
  },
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
