import { group } from '../../command.ts';

export const performance = group({
  name: 'operator performance',
  synopsis: 'Monitor and manage performance replication',
  help: `
Usage: {program} operator performance <subcommand> [options] [args]

  Shows the status of performance replication, manages paths filters, and
  puts back the writes that a promotion stranded. To change a cluster's role,
  use "write" under sys/replication/performance.

  Enable a primary, and generate the activation token of a secondary:

      $ {program} write -f sys/replication/performance/primary/enable
      $ {program} write sys/replication/performance/primary/secondary-token id=us

  Keep a mount from that secondary:

      $ {program} operator performance filter set -mode=deny us eu-data/

  Show the replication status of this cluster, and of the whole set:

      $ {program} operator performance status
      $ {program} operator performance topology
`,
});
