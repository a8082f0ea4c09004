import { group } from '../command.ts';

export const operator = group({
  name: 'operator',
  synopsis: 'Operate clusters: status, failover, backups, seal and keys',
  help: `
Usage: {program} operator <subcommand> [options] [args]

  Commands for server operators: initialization, sealing and unsealing, keys,
  root tokens and replication. Most users do not need them.

  Initialize a new server:

      $ {program} operator init

  Unseal it:

      $ {program} operator unseal

  See the state of the whole deployment:

      $ {program} operator dr status
`,
});
