/** `operator performance put-back`: the writes that a promotion left on the former primary. */
import { command } from '../../../command.ts';
import { PUT_BACK_FLAGS, runPutBack } from '../dr/put-back.ts';

export const performancePutBack = command({
  name: 'operator performance put-back',
  synopsis: 'Puts back writes that were stranded by a promotion',
  help: `
Usage: {program} operator performance put-back [options] [PATH...]

  Run it on the performance primary, after the former primary has rejoined with
  update-primary. Your token needs the sudo capability. Without PATH it lists
  the stranded writes and changes nothing:

      $ {program} operator performance put-back

  Put back selected writes, or all that are ready:

      $ {program} operator performance put-back secret/data/app
      $ {program} operator performance put-back -all

  A path that has changed since the promotion is a conflict, and is skipped. To
  overwrite it, pass the CAS value from the list in -cas. The exit code is 2 if
  a selected write was not put back.

  "operator dr stranded" on the former primary exports or drops the set.
`,
  flags: PUT_BACK_FLAGS,
  output: ['format'],
  run: (call) => runPutBack(call, 'performance'),
});
