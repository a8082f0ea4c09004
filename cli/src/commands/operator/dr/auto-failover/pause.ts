import { exactly } from '../../../../arguments.ts';
import { command } from '../../../../command.ts';
import { AUTO_FAILOVER, printAutoFailover } from './print.ts';

export const autoFailoverPause = command({
  name: 'operator dr auto-failover pause',
  synopsis: 'Pauses automatic failover',
  help: `
Usage: {program} operator dr auto-failover pause [options]

  Run it on the primary before maintenance that could look like an outage. It
  returns once the secondary can no longer promote itself. The settings are
  kept, and the pause lasts until "resume". Requires the sudo capability.

      $ {program} operator dr auto-failover pause
`,
  output: ['field', 'format'],
  async run(call) {
    exactly(0, call.args);
    const answer = (await call.connect()).write(`${AUTO_FAILOVER}/pause`, null);
    return printAutoFailover(call, 'Error pausing automatic failover', answer);
  },
});
