/**
 * The handlers of the key ceremonies that generate a root token or a DR operation token. They require a token unless the
 * configuration allows unauthenticated access to their `group`.
 */
import type {
  sysGenerateRootAttempt,
  sysGenerateRootUpdate,
} from '@holdfast/api/endpoints/sys-generate-root';
import { NO_CONTENT, type Response } from '../../../model/logical/request.ts';
import type { TokenCeremony } from '../../../storage/seal/ceremonies.ts';
import { shareText, withShare } from '../../../storage/seal/share-text.ts';
import type { Core, SystemHandler } from '../../kernel/core.ts';
import { type OpenableGroup, requireUnlessOpen } from '../required-token.ts';

type AttemptHandler = SystemHandler<typeof sysGenerateRootAttempt>;
type UpdateHandler = SystemHandler<typeof sysGenerateRootUpdate>;
/** The ceremony on this node; throws where there is none. */
type FindCeremony = (core: Core) => TokenCeremony;

/** Builds the handlers that show, start and cancel a ceremony. */
export function attemptHandlers(
  group: OpenableGroup,
  find: FindCeremony,
): { readonly read: AttemptHandler; readonly update: AttemptHandler; readonly delete: AttemptHandler } {
  return {
    async read(context) {
      const ceremony = find(context.core);
      await requireUnlessOpen(context, group);
      return { bare: await ceremony.status() };
    },
    async update(context) {
      const ceremony = find(context.core);
      await requireUnlessOpen(context, group);
      const { otp, pgp_key } = context.fields;
      const options = { otp, pgpKey: pgp_key };
      return { bare: await ceremony.start(options, context.request.remoteAddress) };
    },
    async delete(context) {
      const ceremony = find(context.core);
      await requireUnlessOpen(context, group);
      const { fields, request } = context;
      ceremony.cancel({ nonce: fields.nonce, remoteAddress: request.remoteAddress });
      return NO_CONTENT;
    },
  };
}

/** Builds the handler that submits one key share. */
export function updateHandler(group: OpenableGroup, find: FindCeremony): UpdateHandler {
  return async (context) => {
    const ceremony = find(context.core);
    await requireUnlessOpen(context, group);
    const { key, nonce } = context.fields;
    const deliver = 'deliver' in context.fields && context.fields.deliver === true;
    const rejectsWrong = 'reject_wrong_key' in context.fields && context.fields.reject_wrong_key === true;
    return withShare(shareText(key), async (share) => ({
      bare: await ceremony.update(share, nonce, context.request.remoteAddress, deliver, rejectsWrong),
    }));
  };
}

/** Wraps a handler's response in the usual envelope, as OpenBao does at its own path. */
export function inEnvelope<C>(handler: (context: C) => Promise<Response>): (context: C) => Promise<Response> {
  return async (context) => {
    const { bare, ...others } = await handler(context);
    return bare === undefined ? others : { ...others, data: { ...bare } };
  };
}
