/** `operator dr serving`: which cluster serves now. */
import { exactly } from '../../../arguments.ts';
import { command } from '../../../command.ts';
import { orFail } from '../../../failure.ts';
import { printData } from '../../../output/print.ts';
import { findWhoServes, servingText } from './known-clusters.ts';

export const drServing = command({
  name: 'operator dr serving',
  synopsis: 'Says which cluster serves now',
  help: `
Usage: {program} operator dr serving [options]

  Asks every cluster of the set what it is, and says which one serves. A sealed
  or replaced server answers, too. For a dead server the command uses the
  addresses that it kept from an earlier "status" or "serving". Needs no token.
  The exit code is 2 when no cluster serves.

      $ {program} operator dr serving
`,
  output: ['format'],
  async run(call) {
    exactly(0, call.args);
    const found = await orFail('Error asking who serves', findWhoServes(call, await call.connect()));
    if (call.terminal.format === 'table') call.terminal.output(servingText(found));
    else printData(call.terminal, found);
    return found.serving === null ? 2 : 0;
  },
});
