import { sysSeal } from '@holdfast/api/endpoints/sys-seal';
import { NO_CONTENT } from '../../model/logical/request.ts';
import { type SystemHandler, systemRoute } from '../kernel/core.ts';

const update: SystemHandler<typeof sysSeal> = async ({ core }) => {
  const seal = () => core.replication.witness.sealing(() => core.seal.sealByOperator());
  await core.drain(seal, { refusal: { as: 'sealed' } });
  return NO_CONTENT;
};

export const sealRoute = systemRoute(sysSeal, { update });
