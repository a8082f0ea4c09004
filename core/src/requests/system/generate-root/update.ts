import { sysGenerateRootTokenUpdate, sysGenerateRootUpdate } from '@holdfast/api/endpoints/sys-generate-root';
import { systemRoute } from '../../kernel/core.ts';
import { inEnvelope, updateHandler } from './handlers.ts';

const update = updateHandler('generate-root', (core) => core.ceremonies.generateRoot);

export const generateRootUpdateRoute = systemRoute(sysGenerateRootUpdate, { update });
export const generateRootTokenUpdateRoute = systemRoute(sysGenerateRootTokenUpdate, {
  update: inEnvelope(update),
});
