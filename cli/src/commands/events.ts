import { group } from '../command.ts';

export const events = group({
  name: 'events',
  synopsis: 'Interact with event notifications',
  help: `
Usage: {program} events <subcommand> [options] [args]

  Subscribes to notifications of changes to secrets and to the cluster.

      $ {program} events subscribe kv-v2/data-write
`,
});
