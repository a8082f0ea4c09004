/** `operator dr serving`: which cluster serves now. */
import { exactly } from '../../../arguments.ts';
import { command } from '../../../command.ts';
import { orFail } from '../../../failure.ts';
import { printData } from '../../../output/print.ts';
import { findWhoServes, servingText } from './known-clusters.ts';

export const drServing = command({
  name: 'operator dr serving',
  synopsis: 'Shows which cluster is the active primary',
  help: `
Usage: {program} operator dr serving [options]

  Queries every cluster of the replication set and shows which one is the
  active primary. Sealed and fenced servers respond too. If the server is
  down, the command uses the addresses cached by an earlier "status" or
  "serving". Only a hardened listener requires a token. The exit code is 2 if
  no cluster is active.

      $ {program} operator dr serving
`,
  output: ['format'],
  async run(call) {
    exactly(0, call.args);
    const found = await orFail('Error finding the active primary', findWhoServes(call, await call.connect()));
    if (call.terminal.format === 'table') call.terminal.output(servingText(found));
    else printData(call.terminal, found);
    return found.serving === null ? 2 : 0;
  },
});
