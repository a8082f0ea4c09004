/** `server`: runs a server in this process. The only command that is not an API client. */
import { command } from '../command.ts';

export const server = command({
  name: 'server',
  synopsis: 'Start a server',
  help: `
Usage: {program} server [options]

  Runs a server until it receives SIGINT or SIGTERM.

  Start with a configuration file:

      $ {program} server -config=/etc/holdfast/config.hcl

  Start a dev server: in memory, unsealed, with a known root token:

      $ {program} server -dev -dev-root-token-id="root"

  "{program} server -help" lists all options.
`,
  passthrough: true,
  async run(call) {
    // Not a static import: clients start without loading any of the server.
    const { runServer } = await import('@holdfast/server/main');
    return (await runServer(call.args)) === 0 ? 0 : 1;
  },
});
