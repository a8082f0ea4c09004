import { group } from '../../../command.ts';

export const backup = group({
  name: 'operator dr backup',
  synopsis: 'Manages backups, and restores the whole cluster from one',
  help: `
Usage: {program} operator dr backup <subcommand> [options] [args]

  The primary writes full and incremental backups to a directory or an
  S3-compatible bucket, and verifies them with restore tests. Backups allow
  point-in-time recovery and do not require replication.

      $ {program} operator dr backup configure -to=/var/backups/holdfast nightly
      $ {program} operator dr backup verify
      $ {program} operator dr backup restore -time=2026-03-01T03:12:08Z

  A restore replaces all data of the cluster. To bring back one secret, mount
  or namespace, use "{program} recover".
`,
});
