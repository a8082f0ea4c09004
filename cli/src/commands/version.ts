/** `version`: prints the version of this program, never that of the server. */
import { command } from '../command.ts';
import { versionText } from '../release.ts';

export const version = command({
  name: 'version',
  synopsis: 'Prints the version of this program',
  help: `
Usage: {program} version

  Prints the version of this CLI. For the version of the server, use
  "{program} status".

      $ {program} version
`,
  hidden: true,
  passthrough: true,
  async run(call) {
    call.terminal.output(versionText(call.host.env, call.program));
    return 0;
  },
});
