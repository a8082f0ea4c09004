/** sys/wrapping: wraps responses, and looks up, rewraps and unwraps them. */

import {
  sysWrappingLookup,
  sysWrappingPubkey,
  sysWrappingRewrap,
  sysWrappingUnwrap,
  sysWrappingWrap,
} from '@holdfast/api/endpoints/sys-wrapping';
import { AssertionError } from '../../base/assert.ts';
import { fromBase64, toHex } from '../../base/bytes.ts';
import { badRequest } from '../../base/refusal.ts';
import type { Route } from '../../model/logical/context.ts';
import { wrappingPublicKey } from '../../model/wrapping/jwt.ts';
import { rawResponseIn } from '../../model/wrapping/raw.ts';
import { lookupWrapping, rewrap, unwrap } from '../../model/wrapping/wrap.ts';
import { activationKindAt } from '../../replication/activations.ts';
import { type SystemContext, type SystemHandler, systemRoute, tokenDeps } from '../kernel/core.ts';
import { wrappedEnvelope } from '../kernel/response/envelope.ts';

/** The token in the body, else the token of the call. Refusal 400 when there is neither. */
function presentedToken(
  context: Pick<SystemContext, 'request'> & { readonly fields: { readonly token: string | undefined } },
): string {
  const text = context.fields.token || context.request.token;
  if (text === undefined || text === '') throw badRequest('missing "token" value in input');
  return text;
}

const show: SystemHandler<typeof sysWrappingLookup> = async (context) => ({
  data: await lookupWrapping(context.tx, tokenDeps(context.core), presentedToken(context)),
});

const wrappingLookupRoute = systemRoute(sysWrappingLookup, { read: show, update: show });

const read: SystemHandler<typeof sysWrappingPubkey> = async ({ tx, core }) => {
  const { x, y } = await wrappingPublicKey(tx, tokenDeps(core));
  return { data: { jwt_x: decimal(x), jwt_y: decimal(y), jwt_curve: 'p521' } };
};

/** Formats a coordinate in decimal, as Go writes a big.Int. */
function decimal(coordinate: string): string {
  const bytes = fromBase64(coordinate);
  if (bytes === undefined) throw new AssertionError('the wrapping key is not base64');
  return BigInt(`0x${toHex(bytes)}`).toString();
}

const wrappingPubkeyRoute = systemRoute(sysWrappingPubkey, { read });

const wrappingRewrapRoute = systemRoute(sysWrappingRewrap, {
  async update(context) {
    const info = await rewrap(context.tx, tokenDeps(context.core), presentedToken(context));
    return { envelope: wrappedEnvelope(info, []) };
  },
});

/**
 * sys/wrapping/unwrap. One transaction revokes the token and reads the response, so exactly one caller gets it. A secondary's
 * activation token gets a new certificate here if it predates a rekey.
 */
const wrappingUnwrapRoute = systemRoute(sysWrappingUnwrap, {
  async update(context) {
    const { tx, core, request } = context;
    const token = presentedToken(context);
    const { creation_path: wrappedAt } = await lookupWrapping(tx, tokenDeps(core), token);
    const envelope = await unwrap(tx, tokenDeps(core), token);
    // A response that is wrapped again stays in its envelope.
    const raw = request.wrapTtlMs ? undefined : rawResponseIn(envelope);
    if (raw !== undefined) return { ...raw, wrappedAt };
    const kind = activationKindAt(wrappedAt);
    return {
      envelope: kind ? await core.replication.activations.unwrapped(tx, kind, envelope) : envelope,
      wrappedAt,
    };
  },
});

const wrappingWrapRoute = systemRoute(sysWrappingWrap, {
  async update({ request }) {
    const ttlMs = request.wrapTtlMs ?? 0;
    if (ttlMs <= 0) throw badRequest('endpoint requires response wrapping to be used');
    // Never a JWT: the server signs only what it generated itself.
    return { data: request.body, wrap: { ttlMs, format: 'token' } };
  },
});

export const wrappingRoutes: readonly Route[] = [
  wrappingLookupRoute,
  wrappingPubkeyRoute,
  wrappingRewrapRoute,
  wrappingUnwrapRoute,
  wrappingWrapRoute,
];
