import type { Request } from '@holdfast/core/model/logical/request';
import { KEYRING_KEY } from '@holdfast/core/storage/barrier/barrier';
import { dataOf, type Reply, succeeded, warningsOf } from '../world/api.ts';
import type { Machine } from '../world/machine.ts';
import type { Invariant } from './checker.ts';
import { lastWrite, requiredSecondaries, watchHolders, watchKeys } from './key-facts.ts';

export const R34: Invariant = {
  id: 'R34',
  sentence:
    'In synchronous mode no response depends on a key that the secondaries lack; otherwise writing such a key warns, and readiness names it.',
  watch(world) {
    // With a witness R51 watches the keys.
    if (!world.scenario.keys || world.scenario.witness) return {};
    const wanted = requiredSecondaries(world);
    const { committed, besides } = watchHolders(world);
    const keys = watchKeys(world);

    function checkAsynchronous(machine: Machine, { path }: Request, reply: Reply): void {
      const keyring = lastWrite(world, machine, KEYRING_KEY);
      // A promoted cluster has no secondary to wait for.
      if (world.possible(machine, ['failover']).length > 0 || besides(machine, keyring) > 0) return;
      if (path === 'sys/rotate' && warningsOf(reply).length === 0)
        world.violate('R34', `${machine.name} alone has its new keyring, and does not warn`);
      if (path.endsWith('/verdict') && !JSON.stringify(dataOf(reply)).includes('"subject":"sys/rotate"'))
        world.violate('R34', `${machine.name} alone has its new keyring, and its readiness does not name it`);
    }

    return {
      sealed: keys.sealed,
      committed(commit) {
        committed(commit);
        keys.committed(commit);
      },
      answered(machine, request, reply) {
        if (!succeeded(reply) || machine.vault?.core.replication.drMode() !== 'primary') return;
        if (wanted === 0) return checkAsynchronous(machine, request, reply);
        const fact = keys.keyOf(machine, request, reply);
        if (fact !== undefined && besides(machine, fact) < wanted)
          world.violate(
            'R34',
            `${machine.name} answered ${request.path} with the key of record ${fact.index}, which too few have`,
          );
      },
    };
  },
};
