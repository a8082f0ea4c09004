/** sys/seal: seals this node, after its calls to external systems have finished (the drain). */
import { sysSeal } from '@holdfast/api/endpoints/sys-seal';
import { NO_CONTENT } from '../../model/logical/request.ts';
import { type SystemHandler, systemRoute } from '../kernel/core.ts';

const update: SystemHandler<typeof sysSeal> = async ({ core }) => {
  // Disarm automatic failover first, because the drain already reports the node as sealed.
  await core.replication.witness.sealing(() =>
    core.drain(() => core.seal.sealByOperator(), { refusal: { as: 'sealed' } }),
  );
  return NO_CONTENT;
};

export const sealRoute = systemRoute(sysSeal, { update });
