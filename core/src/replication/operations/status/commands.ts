/** The role table as clients read it: which commands are allowed now, and why the others are not. */

import type { CommandStatus } from '@holdfast/api/dr-status';
import { COMMANDS, type Command, decide, isAllowed, type Role, refusalText } from '../../dr/role.ts';
import { SOURCE_TEXT } from '../../dr/source/texts.ts';
import { TEXT } from '../../dr/texts.ts';

/** The commands under sys/replication. A restore is under sys/storage. */
const REPLICATION_COMMANDS = COMMANDS.filter((command) => command !== 'restore');

/**
 * Lists each command with its decision. `detail` explains a refusal that can be forced, and `fenced` why a fenced cluster is
 * refused. A warm standby's source serves at `sourceAt`.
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
