import { group } from '../../../command.ts';

export const backup = group({
  name: 'operator dr backup',
  synopsis: 'Schedules, proves and restores backups',
  help: `
Usage: {program} operator dr backup <subcommand> [options] [args]

  The active cluster writes full backups and increments into a folder or an
  S3-compatible bucket, and proves them by a restore. It needs no replication.

      $ {program} operator dr backup configure -to=/mnt/backup nightly
      $ {program} operator dr backup verify
      $ {program} operator dr backup restore -time=2026-03-01T03:12:08Z
`,
});
