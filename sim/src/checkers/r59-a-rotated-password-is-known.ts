import { dataOf, succeeded } from '../world/api.ts';
import type { Machine } from '../world/machine.ts';
import { ROTATED_MOUNTS } from '../world/password-service.ts';
import type { World } from '../world/world.ts';
import type { Invariant } from './checker.ts';

/** A periodic rotation may be in progress. A lost password stays lost, so one match suffices. */
const POLLS = 4;
const POLL_MS = 7000;

export const R59: Invariant = {
  id: 'R59',
  sentence:
    'After a plugin has rotated a password, the cluster knows the one that works, or names the mount. Planned stops and synchronous mode lose none.',
  watch: (world) => ({
    async phaseEnded(phase) {
      // The cold restart names every mount.
      if (phase !== 'liveness' || world.scenario.rotates === undefined) return;
      const primary = world.serving;
      if (primary === undefined) return;
      for (const mount of ROTATED_MOUNTS) {
        if (await isKnown(world, primary, mount)) continue;
        const lost = `${primary.name} lacks the password ${world.passwords.passwordOf(mount)} of ${mount}`;
        if (world.scenario.rotates === 'known') return world.violate('R59', lost);
        if (!(await isNamed(primary, mount)))
          return world.violate('R59', `${lost}, and does not name the mount`);
        world.count('password-lost');
      }
    },
  }),
};

async function isKnown(world: World, primary: Machine, mount: string): Promise<boolean> {
  for (let look = 0; look < POLLS; look++) {
    const reply = await primary.call('read', `${mount}password`, { token: primary.rootTokens[0] });
    // A failover may lose the mount itself, which its report counts.
    if (reply.kind === 'answered' && reply.status === 404) return world.scenario.rotates === 'named';
    if (succeeded(reply) && dataOf(reply)['password'] === world.passwords.passwordOf(mount)) return true;
    await world.scheduler.sleep(POLL_MS);
  }
  return false;
}

async function isNamed(primary: Machine, mount: string): Promise<boolean> {
  const reply = await primary.call('read', 'sys/replication/dr/readiness', { token: primary.rootTokens[0] });
  const checks = succeeded(reply) ? (dataOf(reply)['checks'] as { code?: string; reason: string }[]) : [];
  return checks.some(({ code, reason }) => code === 'calls-interrupted' && reason.includes(mount));
}
