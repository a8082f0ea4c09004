import { group } from '../../command.ts';

export const dr = group({
  name: 'operator dr',
  synopsis: 'Shows the deployment status; fails over, backs up and restores',
  help: `
Usage: {program} operator dr <subcommand> [options] [args]

  Shows the status of disaster recovery (DR) replication and runs failovers,
  switchovers, drills and backups. Everything is also available through "read"
  and "write" under sys/replication/dr.

  See who serves, what is wrong, and the next step:

      $ {program} operator dr status -brief

  The primary is down. Fail over, on the DR secondary:

      $ {program} operator dr failover

  Both sites accept writes. Stop the former primary, on that cluster:

      $ {program} operator dr demote

  The former primary is back. Rejoin it, on that cluster:

      $ {program} operator dr follow

  Lost revocations are then applied. On the new primary, list what else was lost:

      $ {program} operator dr put-back

  If something was deleted, do not fail over: use "{program} recover".
`,
});
