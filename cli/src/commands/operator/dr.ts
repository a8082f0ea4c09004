import { group } from '../../command.ts';

export const dr = group({
  name: 'operator dr',
  synopsis: 'Monitor and manage disaster recovery replication',
  help: `
Usage: {program} operator dr <subcommand> [options] [args]

  Shows the status of disaster recovery (DR) replication and runs failovers,
  switchovers, drills and backups. Everything is also available through "read"
  and "write" under sys/replication/dr.

  Show the replication status of this cluster:

      $ {program} operator dr status
      $ {program} operator dr readiness

  Promote this DR secondary after the primary has failed:

      $ {program} operator dr failover

  Swap roles between this DR secondary and its running primary:

      $ {program} operator dr switchover

  Rejoin a former primary as a DR secondary, or make it the primary again:

      $ {program} operator dr follow
      $ {program} operator dr failback

  After the rejoin, recover lost writes and revocations on the new primary:

      $ {program} operator dr revived
      $ {program} operator dr put-back

  Make this cluster the warm standby of a Vault or OpenBao cluster:

      $ {program} operator dr source enable -source-address=https://vault:8200
`,
});
