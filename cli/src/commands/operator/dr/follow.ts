import { command } from '../../../command.ts';
import { JOIN_FLAGS, runVerb, VERB_FLAGS } from './verb.ts';

export const drFollow = command({
  name: 'operator dr follow',
  synopsis: 'Makes this cluster a standby of the one that serves',
  help: `
Usage: {program} operator dr follow [options]

  Run it on a former primary, and on its other standbys. Nothing is wiped:
  writes that only this cluster has are kept as a stranded set. It needs key
  shares, and your token has to be valid on the cluster that serves.

      $ {program} operator dr follow -dry-run
      $ {program} operator dr follow

  A replaced primary also takes one of its ordinary tokens in -dr-token.

  In a script, with a prepared token:

      $ {program} operator dr follow -cluster=frankfurt -dr-token=- < token.txt

  After an interruption, the same command continues. It ends with a report,
  which "operator dr report" shows again.
`,
  flags: { ...VERB_FLAGS, ...JOIN_FLAGS },
  output: ['format'],
  run: (call) => runVerb('follow', call),
});
