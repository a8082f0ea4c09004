import type { Head } from '@holdfast/core/storage/ledger/ledger';
import { succeeded } from '../world/api.ts';
import type { Promotion } from '../world/failover-book.ts';
import type { Invariant } from './checker.ts';

export const R49: Invariant = {
  id: 'R49',
  sentence:
    'With automatic failover on, a primary acknowledges no write made, and no read sent, after another cluster was promoted.',
  watch(world) {
    const { failovers, history, operations } = world;
    /** When each epoch first acknowledged a request, by its ID. */
    const serving = new Map<string, number>();
    /** Two promotions at once open epochs with one counter. The one that serves later replaces the other from then on. */
    const replacedAt = ({ counter, id }: Head['epoch'], { fact }: Promotion): number | undefined => {
      if (fact.record.epoch.counter > counter) return fact.time;
      const since = serving.get(fact.record.epoch.id) ?? 0;
      return since > (serving.get(id) ?? 0) ? since : undefined;
    };
    return {
      answered(machine, request, reply) {
        const operation = operations.of(request);
        const { epoch } = operation?.fact?.record ?? history.standing(machine.name)?.head ?? {};
        if (operation === undefined || epoch === undefined || !succeeded(reply)) return;
        const { fact, invoked, number, kind } = operation;
        if (!serving.has(epoch.id)) serving.set(epoch.id, world.now);
        for (const promotion of failovers.promotions) {
          const time = replacedAt(epoch, promotion);
          if (time === undefined || (fact?.time ?? invoked) < time) continue;
          if (promotion.isAutomatic || failovers.possible('mode', time).every((mode) => mode === 'on'))
            world.violate(
              'R49',
              `${machine.name} acknowledged #${number} ${kind} after the promotion of ${promotion.to.name}`,
            );
        }
      },
    };
  },
};
