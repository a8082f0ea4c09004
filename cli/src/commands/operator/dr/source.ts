import { group } from '../../../command.ts';

export const source = group({
  name: 'operator dr source',
  synopsis: 'Runs this cluster as the warm standby of a Vault or OpenBao',
  help: `
Usage: {program} operator dr source <subcommand> [options]

  A warm standby is a DR secondary that pulls and converts the Raft snapshots
  of a Vault or OpenBao cluster, its source. It cannot fence the source or
  fail back to it.

      $ {program} operator dr source enable -source-address=https://vault:8200
      $ {program} operator dr status

  Take over after the source is lost, or in a planned cut-over:

      $ {program} operator dr failover
      $ {program} operator dr switchover
`,
});
