/** Derives the roles that a cluster may have from the commands that were sent and acknowledged, never from its own status. */
import { succeeded } from '../world/api.ts';
import type { Machine } from '../world/machine.ts';
import type { Command, World } from '../world/world.ts';

export type Mode = 'disabled' | 'primary' | 'secondary' | 'bootstrapping';

/** The modes that a command can lead to. The first is the one that its acknowledgement implies. */
const LEADS_TO: Readonly<Record<string, readonly Mode[]>> = {
  'enable-primary': ['primary'],
  'enable-secondary': ['bootstrapping', 'secondary', 'disabled'],
  promote: ['primary'],
  failover: ['primary'],
  'auto-failover': ['primary'],
  switchover: ['primary', 'secondary'],
  failback: ['primary', 'secondary'],
  follow: ['secondary'],
  demote: ['secondary'],
  disable: ['disabled'],
  restore: ['primary', 'disabled', 'secondary'],
};

/**
 * Returns the roles that `machine` may have now. A command with an unknown outcome may take effect at any time while the process
 * that received it lives. So it counts until a later one is acknowledged and that process has ended.
 */
export function possibleModes(world: World, machine: Machine): ReadonlySet<Mode> {
  let modes = new Set<Mode>(['disabled']);
  const orders = world.commands.filter((command) => command.machine === machine);
  for (const command of orders) {
    const led = leadsTo(command);
    if (led === undefined || command.reply?.kind === 'refused') continue;
    if (isAcknowledged(command)) {
      modes = new Set(led);
      for (const other of orders) {
        if (
          other !== command &&
          isInDoubt(other) &&
          other.start === command.start &&
          other.begun < ended(command)
        ) {
          for (const mode of leadsTo(other) ?? []) modes.add(mode);
        }
      }
    } else if (isInDoubt(command)) {
      for (const mode of led) modes.add(mode);
    }
  }
  return modes;
}

function leadsTo(command: Command): readonly Mode[] | undefined {
  if (command.kind === 'update-primary') {
    return command.body['force'] === true ? ['secondary', 'bootstrapping', 'disabled'] : undefined;
  }
  return LEADS_TO[command.kind];
}

function isAcknowledged(command: Command): boolean {
  return command.acknowledged || (command.reply !== undefined && succeeded(command.reply));
}

/**
 * Whether a command's outcome is unknown: it is pending, got no response, or failed with an error that does not say what was
 * done.
 */
function isInDoubt(command: Command): boolean {
  const { reply } = command;
  if (command.acknowledged) return false;
  return reply === undefined || reply.kind === 'lost' || (reply.kind === 'answered' && reply.status >= 500);
}

function ended(command: Command): number {
  return command.ended ?? Number.POSITIVE_INFINITY;
}
