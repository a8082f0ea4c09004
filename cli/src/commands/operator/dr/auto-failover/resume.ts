import { exactly } from '../../../../arguments.ts';
import { command } from '../../../../command.ts';
import { AUTO_FAILOVER, printAutoFailover } from './print.ts';

export const autoFailoverResume = command({
  name: 'operator dr auto-failover resume',
  synopsis: 'Resumes automatic failover',
  help: `
Usage: {program} operator dr auto-failover resume [options]

  Run it on the primary to end a pause, or the cooldown after an automatic
  failover. It is armed again once the secondary is ready, which "status"
  shows. Requires the sudo capability.

      $ {program} operator dr auto-failover resume
`,
  output: ['field', 'format'],
  async run(call) {
    exactly(0, call.args);
    const answer = (await call.connect()).write(`${AUTO_FAILOVER}/resume`, null);
    return printAutoFailover(call, 'Error resuming automatic failover', answer);
  },
});
