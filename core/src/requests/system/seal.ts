/** sys/seal: seals this node, after its calls to external systems have finished (the drain). */
import { sysSeal } from '@holdfast/api/endpoints/sys-seal';
import { NO_CONTENT } from '../../model/logical/request.ts';
import { systemRoute } from '../kernel/core.ts';

export const sealRoute = systemRoute(sysSeal, {
  async update({ core }) {
    const seal = () => core.seal.sealByOperator();
    const drainAndSeal = () => core.drain(seal, { refusal: { as: 'sealed' } });
    // This disarms automatic failover first, because the drain already reports the node as sealed.
    await core.replication.witness.sealing(drainAndSeal);
    return NO_CONTENT;
  },
});
