import { command } from '../../../command.ts';
import { JOIN_FLAGS, runWorkflow, TAKE_OVER_FLAGS, WORKFLOW_FLAGS } from './workflow.ts';

export const drFailback = command({
  name: 'operator dr failback',
  synopsis: 'Makes this former primary the primary again',
  help: `
Usage: {program} operator dr failback [options]

  Run it on the former primary once it is running and unsealed. It rejoins as
  a DR secondary, catches up, and then performs a switchover. It needs the
  on-call token, or else key shares and a token of the current primary.

      $ {program} operator dr failback -dry-run
      $ {program} operator dr failback

  In a script, with a token created beforehand:

      $ {program} operator dr failback -cluster=frankfurt -dr-token=- < token.txt

  If interrupted, run the same command again to resume. It ends with a report,
  which "operator dr report" shows again.
`,
  flags: { ...WORKFLOW_FLAGS, ...TAKE_OVER_FLAGS, ...JOIN_FLAGS },
  output: ['format'],
  run: (call) => runWorkflow('failback', call),
});
