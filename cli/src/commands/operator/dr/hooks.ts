import { group } from '../../../command.ts';

export const hooks = group({
  name: 'operator dr hooks',
  synopsis: 'Tests the hooks of a cluster, and shows their deliveries',
  help: `
Usage: {program} operator dr hooks <subcommand> [options] [args]

  A hook is an HTTP call or a program that follows each change of the
  replication role, for example to move clients to a new primary. Hooks are
  set in the server's configuration file.

      $ {program} operator dr hooks test -dr-token="$token"
      $ {program} operator dr hooks status
`,
});
