/** Mutants of the rules that a copy leaves its original alone, and that a backup belongs to one history. */
import type { Mutant } from '../src/mutants/mutant.ts';

const COPY_STATE = 'replication/dr/copy-state.ts';
const HISTORY = 'backup/history.ts';

export const PARTING_MUTANTS: readonly Mutant[] = [
  {
    name: 'a-copy-revokes-leases',
    file: COPY_STATE,
    find: 'time < leasesSince',
    replace: 'time > leasesSince',
    breaks: "a practice restore drops the accounts of the original's clients",
    profile: 'rehearsals',
  },
  {
    name: 'a-copy-rotates-passwords',
    file: 'requests/kernel/plugins/supervisor.ts',
    find: 'this.#deps.copy?.sharesMount(mount) &&',
    replace: 'false &&',
    breaks: 'a practice restore changes a password that the original needs',
    profile: 'rehearsals',
  },
  {
    name: 'a-rehearsal-revokes-at-its-rejoin',
    file: COPY_STATE,
    find: 'record === undefined || record.index < fork',
    replace: 'true',
    breaks: 'the original applies what was revoked for practice, when its copy rejoins it',
    profile: 'rehearsals',
  },
  {
    name: 'a-copy-runs-the-backups',
    file: COPY_STATE,
    find: 'destinations.includes(id));',
    replace: 'false);',
    breaks: "a practice restore writes and prunes in the original's directory",
    profile: 'rehearsals',
  },
  {
    name: 'a-backup-reads-its-rival',
    file: HISTORY,
    find: 'return isShared || isPast ? { ...file, partedAt: parting.time } : [];',
    replace: 'return file;',
    breaks: 'a cluster recovers a secret that the other wrote after they parted',
    profile: 'shared-backups',
  },
  {
    name: 'a-backup-extends-its-rival',
    file: 'backup/archiver.ts',
    find: 'hash !== undefined && pointOf({ index, hash }) === point',
    replace: 'hash !== undefined',
    breaks: 'an incremental backup continues a file whose writes the cluster lacks',
    profile: 'shared-backups',
  },
  {
    name: 'a-backup-prunes-its-rival',
    file: HISTORY,
    find: 'return hasRejoined(file) && file.time < keptFrom;',
    replace: 'return file.time < keptFrom;',
    breaks: 'retention deletes the files of a cluster that still serves',
    profile: 'shared-backups',
  },
  {
    name: 'a-backup-prunes-the-common-base',
    file: HISTORY,
    find: 'due.delete(base);',
    replace: 'void base;',
    breaks: "retention deletes the full backup on which the other cluster's files build",
    profile: 'shared-backups',
  },
  {
    name: 'a-merge-spans-a-fork',
    file: 'backup/merge-plan.ts',
    find: 'if (!isMergeable(file, branch)) joints.add(',
    replace: 'if (file.from === undefined) joints.add(',
    breaks: "a merge replaces the file on which the other cluster's files build",
    profile: 'merged-backups',
  },
  {
    name: 'a-departure-continues-the-history',
    file: 'replication/dr/commands/disable.ts',
    find: "'departure'",
    replace: "'failover'",
    breaks: 'a secondary that has left reads and prunes the files of its former primary',
    profile: 'shared-backups',
  },
];
