import { exactly } from '../../../../arguments.ts';
import { command } from '../../../../command.ts';
import { AUTO_FAILOVER, printAutoFailover } from './print.ts';

export const autoFailoverStatus = command({
  name: 'operator dr auto-failover status',
  synopsis: 'Shows whether automatic failover is armed, and its settings',
  help: `
Usage: {program} operator dr auto-failover status [options]

  Shows whether the secondary would take over if the primary were lost now,
  and the reason if not. Also shows the settings, the witness, the last
  automatic failover, and what mode "observe" has recorded. On the primary it
  requires the sudo capability; on a DR secondary, no token.

      $ {program} operator dr auto-failover status
      $ {program} operator dr auto-failover status -field=armed
`,
  output: ['field', 'format'],
  async run(call) {
    exactly(0, call.args);
    const answer = (await call.connect()).read(AUTO_FAILOVER);
    return printAutoFailover(call, 'Error reading the status of automatic failover', answer);
  },
});
