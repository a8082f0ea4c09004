import { command } from '../../../command.ts';
import { JOIN_FLAGS, runVerb, TAKE_OVER_FLAGS, VERB_FLAGS } from './verb.ts';

export const drFailback = command({
  name: 'operator dr failback',
  synopsis: 'Makes this former primary serve again',
  help: `
Usage: {program} operator dr failback [options]

  Run it on the former primary once it is back and unsealed. It follows the
  cluster that serves, catches up, and ends with a switchover. It needs key
  shares, and your token has to be valid on the cluster that serves.

      $ {program} operator dr failback -dry-run
      $ {program} operator dr failback

  In a script, with a prepared token:

      $ {program} operator dr failback -cluster=frankfurt -dr-token=- < token.txt

  After an interruption, the same command continues. It ends with a report,
  which "operator dr report" shows again.
`,
  flags: { ...VERB_FLAGS, ...TAKE_OVER_FLAGS, ...JOIN_FLAGS },
  output: ['format'],
  run: (call) => runVerb('failback', call),
});
