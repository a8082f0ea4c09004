/** Reports which replication commands the cluster's current role allows, and why it refuses the others. */

import type { CommandStatus } from '@holdfast/api/dr-status';
import { COMMANDS, type Command, decide, isAllowed, type Role, refusalText } from '../../dr/role.ts';
import { SOURCE_TEXT } from '../../dr/source/texts.ts';
import { TEXT } from '../../dr/texts.ts';

/** The commands under sys/replication. A restore is under sys/storage. */
const REPLICATION_COMMANDS = COMMANDS.filter((command) => command !== 'restore');

/**
 * Lists each command as allowed or refused. `detail` explains a refusal that can be forced, and `fenced` is the reason shown on a
 * fenced cluster. On a warm standby, a promotion must be forced if the source cluster still serves at `sourceAt`, or if
 * `unenforced` of the source's restrictions cannot be enforced here.
 */
export function commandViews(
  role: Role,
  detail: (command: Command) => string = () => '',
  fenced: string = TEXT.fenced,
  sourceAt?: string,
  unenforced = 0,
): readonly CommandStatus[] {
  return REPLICATION_COMMANDS.map((command) => {
    const decision = decide(role, command);
    if (sourceAt !== undefined && isAllowed(decision) && decision.epoch === 'next')
      return { command, allowed: false, reason: SOURCE_TEXT.serves(sourceAt), forcible: true };
    if (unenforced > 0 && isAllowed(decision) && decision.epoch === 'next')
      return { command, allowed: false, reason: SOURCE_TEXT.unenforced(unenforced), forcible: true };
    if (isAllowed(decision)) return { command, allowed: true };
    const reason = decision.text === TEXT.fenced ? fenced : refusalText(decision, detail(command));
    const { forcible } = decision;
    return { command, allowed: false, reason, ...(forcible !== undefined && { forcible: true }) };
  });
}
