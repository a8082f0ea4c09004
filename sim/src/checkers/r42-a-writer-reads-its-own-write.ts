import { dataOf, succeeded, warningsOf } from '../world/api.ts';
import type { PerformanceSet } from '../world/performance-set.ts';
import type { SetInvariant } from './checker.ts';
import { valueIn } from './shared-writes.ts';

export const R42: SetInvariant = {
  id: 'R42',
  sentence:
    'A writer reads its own write, or gets an error. A cluster that acknowledges a shared write without a warning has stored it.',
  watch(set) {
    /** For each write that got a warning: the start of the process that remembers that the write has not been replicated back yet. */
    const pending = new Map<string, number>();
    return {
      answered(machine, request, reply) {
        const call = set.callOf(request);
        if (reply.kind !== 'answered' || (call?.kind !== 'write' && call?.kind !== 'read')) return;
        const violate = (text: string) => set.environment.violate('R42', `${machine.name} ${text}`);
        // A filter may take the mount away at any moment.
        const isHeld = !set.heldDuring(call, call.mount).includes(false);
        if (call.kind === 'write') {
          if (!succeeded(reply)) return;
          if (warningsOf(reply).length > 0) return void pending.set(call.value, machine.starts);
          const stored = set.valuesDuring(call, set.keyOf(call)).map((each) => set.entries.text(each));
          if (isHeld && !stored.map(valueIn).includes(call.value))
            violate(`acknowledged ${call.value}, and does not have it`);
          return;
        }
        const written = call.follows?.value;
        if (written === undefined || !isHeld || ![200, 404].includes(reply.status)) return;
        if (mayLoseWrites(set) || (pending.get(written) ?? machine.starts) !== machine.starts) return;
        const got = dataOf(reply)['value'];
        if (got !== written) violate(`acknowledged ${written}, and then read ${got ?? 'nothing'}`);
      },
    };
  },
};

/** After a promotion of either kind, a secondary may move to a primary that lacks the write. R43 still judges its reads. */
function mayLoseWrites({ regions }: PerformanceSet): boolean {
  return regions.some(({ world }) => world.commands.some(({ kind }) => kind.endsWith('promote')));
}
