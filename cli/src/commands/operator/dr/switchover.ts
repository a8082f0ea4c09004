import { command } from '../../../command.ts';
import { runWorkflow, TAKE_OVER_FLAGS, WORKFLOW_FLAGS } from './workflow.ts';

export const drSwitchover = command({
  name: 'operator dr switchover',
  synopsis: 'Swaps the roles of this DR secondary and its primary',
  help: `
Usage: {program} operator dr switchover [options]

  Run it on the DR secondary while the primary is running. It needs the on-call
  token, or else key shares. The primary stops accepting writes, sends its last
  WAL entries and becomes a DR secondary of this cluster. No data is lost, and
  the report shows the downtime. To fail back, run it on the former primary
  once that has rejoined.

      $ {program} operator dr switchover -dry-run
      $ {program} operator dr switchover

  On the warm standby of a Vault or OpenBao this is the planned cut-over. Stop
  the writes of the clients first. The command takes a last snapshot, waits
  until you have sealed or stopped the source, and promotes. The report tells
  whether anything was written after that snapshot. There is no failback.

  In a script, with a token created beforehand:

      $ {program} operator dr switchover -cluster=dublin -dr-token=- < token.txt

  If interrupted, run the same command again to resume. It ends with a report,
  which "operator dr report" shows again.
`,
  flags: { ...WORKFLOW_FLAGS, ...TAKE_OVER_FLAGS },
  output: ['format'],
  run: (call) => runWorkflow('switchover', call),
});
