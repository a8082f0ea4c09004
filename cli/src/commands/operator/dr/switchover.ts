import { command } from '../../../command.ts';
import { runVerb, TAKE_OVER_FLAGS, VERB_FLAGS } from './verb.ts';

export const drSwitchover = command({
  name: 'operator dr switchover',
  synopsis: 'Makes this standby and its primary change places',
  help: `
Usage: {program} operator dr switchover [options]

  Run it on the standby while the primary runs. It asks for key shares first.
  Then the primary stops its writes, sends the last records and follows this
  cluster. Nothing is lost, and the report says how long the gap was.

      $ {program} operator dr switchover -dry-run
      $ {program} operator dr switchover

  In a script, with a prepared token:

      $ {program} operator dr switchover -cluster=dublin -dr-token=- < token.txt

  After an interruption, the same command continues. It ends with a report,
  which "operator dr report" shows again.
`,
  flags: { ...VERB_FLAGS, ...TAKE_OVER_FLAGS },
  output: ['format'],
  run: (call) => runVerb('switchover', call),
});
