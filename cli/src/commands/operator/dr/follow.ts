import { command } from '../../../command.ts';
import { JOIN_FLAGS, runWorkflow, WORKFLOW_FLAGS } from './workflow.ts';

export const drFollow = command({
  name: 'operator dr follow',
  synopsis: 'Rejoins this cluster as a DR secondary of the current primary',
  help: `
Usage: {program} operator dr follow [options]

  Run it on a former primary and on its other DR secondaries. No data is
  wiped: unreplicated writes are kept as stranded writes. It needs the on-call
  token, or else key shares and a token that is valid on the current primary.

      $ {program} operator dr follow -dry-run
      $ {program} operator dr follow

  A fenced primary also accepts one of its regular tokens in -dr-token.

  In a script, with a token created beforehand:

      $ {program} operator dr follow -cluster=frankfurt -dr-token=- < token.txt

  If interrupted, run the same command again to resume. It ends with a report,
  which "operator dr report" shows again.
`,
  flags: { ...WORKFLOW_FLAGS, ...JOIN_FLAGS },
  output: ['format'],
  run: (call) => runWorkflow('follow', call),
});
