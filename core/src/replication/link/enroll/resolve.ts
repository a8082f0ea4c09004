/**
 * Resolves an activation token to a link (the addresses and credentials of the primary), by unwrapping it at the primary's API or
 * decrypting it with this cluster's own key.
 */

import { isTransientStatus } from '@holdfast/api/retry';
import { OUTAGE_STATUS, statusForFailedCheck } from '../../../base/outage.ts';
import { badRequest, Refusal } from '../../../base/refusal.ts';
import type { Json } from '../../../model/logical/request.ts';
import type { Store } from '../../../storage/barrier/store.ts';
import { RefusedByPrimary } from '../dial.ts';
import type { PrimaryLink } from '../primary-link.ts';
import { addressOfJwt, isJwt, linkOfPayload, openActivation } from './activation.ts';
import { loadKeyPair } from './public-key.ts';
import { isRejoinToken, openRejoinToken, type SetKeys, type TokenKind } from './rejoin-token.ts';
import { ENROLL_TEXT } from './texts.ts';
import { type ConnectOptions, type UnwrapAtPrimary, UnwrapRefused } from './unwrap.ts';

type Deps = SetKeys & { readonly barrier: Store; readonly unwrapAtPrimary: UnwrapAtPrimary };
type Options = ConnectOptions & { readonly token: string };

/** A kind of replication, and where it stores the key pair of `generate-public-key`. */
export type Enrolment = TokenKind & { readonly keyPairKey: string };

/**
 * Resolves the token, or throws Refusal 400 with Vault's messages, which clients compare. This spends a JWT, whatever happens
 * later.
 */
export async function resolveActivation(
  deps: Deps,
  enrolment: Enrolment,
  options: Options,
): Promise<{ readonly setId: string; readonly link: PrimaryLink }> {
  const { crypto } = deps.env;
  const { mode } = enrolment;
  const { payload, pair } = isJwt(options.token)
    ? { payload: await unwrap(deps, options), pair: crypto.x25519Generate() }
    : await (isRejoinToken(options.token) ? openAsMember : open)(deps, enrolment, options.token);
  const resolved = linkOfPayload(crypto, payload, pair);
  if (payload['mode'] !== mode) throw badRequest(ENROLL_TEXT.otherMode(mode));
  return resolved;
}

/** The refusal for a primary that could not be reached or refused on its cluster port. */
export function connectRefusal(error: unknown): unknown {
  if (error instanceof Refusal) return error;
  if (error instanceof RefusedByPrimary) return badRequest(ENROLL_TEXT.refusedByPrimary(error.message));
  return badRequest(ENROLL_TEXT.unreachable(error instanceof Error ? error.message : 'connection failed'));
}

async function unwrap(deps: Deps, options: Options): Promise<Json> {
  const { token, primaryApiAddr, caFile, caPath, caCert, clientCertPem, clientKeyPem } = options;
  const apiAddress = primaryApiAddr !== '' ? primaryApiAddr : addressOfJwt(token);
  if (apiAddress === '') throw badRequest(ENROLL_TEXT.noApiAddress);
  try {
    const request = { apiAddress, token: token.trim(), caFile, caPath, caCert, clientCertPem, clientKeyPem };
    return await deps.unwrapAtPrimary(request);
  } catch (error) {
    if (error instanceof Refusal) throw error;
    if (error instanceof UnwrapRefused)
      throw new Refusal(
        isTransientStatus(error.status) ? OUTAGE_STATUS : 400,
        ENROLL_TEXT.unwrapRefused(error.status, error.reason),
      );
    throw new Refusal(
      statusForFailedCheck(error),
      ENROLL_TEXT.unwrapFailed(error instanceof Error ? error.message : 'the primary was not reached'),
    );
  }
}

/**
 * Decrypts a rejoin token, which only a former member of the replication set can do. It may contain a token that is encrypted to
 * this cluster's public key.
 */
async function openAsMember(deps: Deps, enrolment: Enrolment, token: string) {
  const payload = openRejoinToken(deps, enrolment, token);
  const inner = payload['token'];
  return typeof inner === 'string'
    ? open(deps, enrolment, inner)
    : { payload, pair: deps.env.crypto.x25519Generate() };
}

async function open({ barrier, env }: Deps, { keyPairKey }: Enrolment, token: string) {
  const pair = await barrier.read((tx) => loadKeyPair(tx, keyPairKey));
  const payload = openActivation(env.crypto, pair, token);
  if (pair === undefined || payload === undefined) throw badRequest(ENROLL_TEXT.noPublicKey);
  return { payload, pair };
}
