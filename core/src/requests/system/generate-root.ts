/** sys/generate-root: generates a root token from a quorum of key shares. */
import {
  sysGenerateRootAttempt,
  sysGenerateRootTokenAttempt,
  sysGenerateRootTokenUpdate,
  sysGenerateRootUpdate,
} from '@holdfast/api/endpoints/sys-generate-root';
import { badRequest } from '../../base/refusal.ts';
import { systemRoute } from '../kernel/core.ts';
import { attemptHandlers, inEnvelope, updateHandler } from './generate-root/handlers.ts';

const NO_ROOT_TOKEN =
  'this cluster serves no clients, so it cannot generate a root token: generate a DR operation token instead ("operator generate-root -dr-token"), which can promote a DR secondary or demote a fenced primary';

const attempt = attemptHandlers('generate-root', (core) => core.ceremonies.generateRoot);

/**
 * A cluster that accepts no writes cannot store a root token. It refuses before key holders submit their keys, and names the
 * token that they can generate instead.
 */
const handlers: typeof attempt = {
  ...attempt,
  update(context) {
    const state = context.core.nodeState();
    if (state === 'dr-secondary' || state === 'fenced') throw badRequest(NO_ROOT_TOKEN);
    return attempt.update(context);
  },
};

export const generateRootAttemptRoute = systemRoute(sysGenerateRootAttempt, handlers);
export const generateRootTokenAttemptRoute = systemRoute(sysGenerateRootTokenAttempt, {
  read: inEnvelope(handlers.read),
  update: inEnvelope(handlers.update),
  delete: handlers.delete,
});

const update = updateHandler('generate-root', (core) => core.ceremonies.generateRoot);

export const generateRootUpdateRoute = systemRoute(sysGenerateRootUpdate, { update });
export const generateRootTokenUpdateRoute = systemRoute(sysGenerateRootTokenUpdate, {
  update: inEnvelope(update),
});
