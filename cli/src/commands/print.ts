/** The commands that print the CLI's own configuration. */

import { command, group } from '../command.ts';

export const print = group({
  name: 'print',
  synopsis: 'Prints runtime configurations',
  help: `
Usage: {program} print <subcommand>

  Prints the runtime configuration of the CLI.

  Print the token in use:

      $ {program} print token
`,
});

export const printToken = command({
  name: 'print token',
  synopsis: 'Prints the token currently in use',
  help: `
Usage: {program} print token

  Prints the token that commands use: VAULT_TOKEN if it is set, otherwise the
  token stored by "{program} login".

      $ {program} print token
`,
  async run(call) {
    call.terminal.output((await call.connect()).settings.token);
  },
});
