import type { Machine } from '../world/machine.ts';
import { machineOf } from '../world/network.ts';
import type { World } from '../world/world.ts';
import type { Invariant } from './checker.ts';
import { possibleModes } from './roles.ts';

/** Commands after which a cluster follows another primary, or none. */
const RELINKING: readonly string[] = ['update-primary', 'enable-secondary', 'demote', 'promote', 'disable'];

export const R9: Invariant = {
  id: 'R9',
  sentence:
    'After a crash during a role change, the cluster is entirely in the old role or entirely in the new one.',
  watch: (world) => ({
    booted(machine, problem) {
      const core = machine.vault?.core;
      if (problem !== undefined || core === undefined || world.rolledBack.has(machine.name)) return;
      const mode = core.replication.drMode();
      const possible = possibleModes(world, machine);
      if (mode === 'secondary') void checkLink(world, machine);
      if (!possible.has(mode)) {
        world.violate(
          'R9',
          `${machine.name} starts as ${mode}, but can only be ${[...possible].join(' or ')}`,
        );
      }
    },
    acknowledged(command) {
      // An acknowledged command must have taken effect, now and permanently.
      const { machine, kind } = command;
      if (kind === 'seal') return;
      const mode = machine.vault?.core.replication.drMode();
      if (
        mode !== undefined &&
        !possibleModes(world, machine).has(mode) &&
        !world.rolledBack.has(machine.name)
      ) {
        world.violate('R9', `${command.kind} of ${machine.name} was acknowledged, and it is ${mode}`);
      }
    },
    async phaseEnded() {
      for (const machine of world.machines) {
        const { broken, up } = machine;
        if (!up && broken !== undefined && world.phase !== 'safety') {
          world.violate('R9', `${machine.name} does not start any more: ${broken}`);
        }
      }
    },
  }),
};

/** Checks that after a restart a secondary follows the primary that the operator last configured. */
async function checkLink(world: World, machine: Machine): Promise<void> {
  const link = world.links.get(machine.name);
  const status = await machine.vault?.core.replication.status().catch(() => undefined);
  const doubtful = world.commands.some(
    ({ kind, machine: { name }, acknowledged, ended }) =>
      name === machine.name &&
      RELINKING.includes(kind) &&
      ((!acknowledged && kind !== 'demote') || (ended ?? world.now) > (link?.since ?? 0)),
  );
  if (link === undefined || status?.['mode'] !== 'secondary' || doubtful) return;
  const address = String(status['primary_cluster_addr']);
  if (machineOf(address.replace('https://', '')) !== link.primary.name) {
    world.violate(
      'R9',
      `${machine.name} was told to follow ${link.primary.name} and starts with "${address}"`,
    );
  }
}
