/** `operator performance put-back` and `revived`: the writes that a promotion left on the former primary. */
import { command } from '../../../command.ts';
import { PUT_BACK_FLAGS, runPutBack } from '../dr/put-back.ts';
import { REVIVED_FLAGS, runRevived } from '../dr/revived.ts';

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

export const performanceRevived = command({
  name: 'operator performance revived',
  synopsis: 'Lists and revokes credentials that a promotion made valid again',
  help: `
Usage: {program} operator performance revived [options] [ID...]

  An unplanned promotion can undo the deletion of a user or a secret ID, or the
  restriction of a role or policy. Run this on the performance primary, after
  the former primary has rejoined. Your token needs the sudo capability.

      $ {program} operator performance revived

  Repeat all lost revocations, or those with the given IDs. The exit code is 2
  if any was skipped:

      $ {program} operator performance revived -revoke
`,
  flags: REVIVED_FLAGS,
  output: ['format'],
  run: (call) => runRevived(call, 'performance'),
});
