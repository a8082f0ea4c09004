import { dataOf, succeeded } from '../world/api.ts';
import type { Invariant } from './checker.ts';

/** Allows for rounding to whole seconds, the round trip, and clock drift. */
const SLACK_MS = 5000;

export const R58: Invariant = {
  id: 'R58',
  sentence:
    'After an automatic failover, a replicated token lives as long as its last acknowledged renewal has promised, and no longer than a renewal at the promotion would have.',
  watch(world) {
    /** By token: when its last acknowledged renewal was answered, and what it granted. */
    const promised = new Map<string, { readonly time: number; readonly ms: number }>();
    return {
      answered(machine, { path, token = '' }, reply) {
        if (reply.kind !== 'answered' || reply.status >= 500) return;
        if (path === 'auth/token/renew-self' && succeeded(reply)) {
          const { lease_duration } = reply.body['auth'] as { lease_duration: number };
          promised.set(token, { time: world.now, ms: 1000 * lease_duration });
        }
        const [promise, last] = [promised.get(token), world.failovers.promotions.at(-1)];
        if (path !== 'auth/token/lookup-self' || promise === undefined || !last?.isAutomatic) return;
        if (world.witness.misled.has(machine.name) || world.rolledBack.size > 0) return;
        world.count('renewal that a failover has kept');
        const end = world.now + 1000 * Number(dataOf(reply)['ttl'] ?? 0);
        const offsets = world.machines.map(({ clock }) => clock.offset);
        const slackMs = SLACK_MS + Math.max(...offsets) - Math.min(...offsets);
        if (end < promise.time + promise.ms - slackMs)
          world.violate(
            'R58',
            `a token ends ${(promise.time + promise.ms - end).toFixed(0)} ms early on ${machine.name}`,
          );
        if (end > Math.max(promise.time, last.fact.time) + promise.ms + slackMs)
          world.violate('R58', `a token outlives a renewal at the promotion of ${machine.name}`);
      },
    };
  },
};
