/** Helpers for the commands of both DR and performance replication. Activation tokens are issued and resolved in `link/enroll/`. */

import type { Signal } from '../../base/env.ts';
import { badRequest } from '../../base/refusal.ts';
import type { Response } from '../../model/logical/request.ts';
import { dialAddress } from '../link/enroll/address.ts';
import { generateKeyPair } from '../link/enroll/public-key.ts';
import { connectRefusal } from '../link/enroll/resolve.ts';
import { ENROLL_TEXT } from '../link/enroll/texts.ts';
import type { ConnectOptions } from '../link/enroll/unwrap.ts';
import type { SkeletonDeps } from './deps.ts';
import { mustBeAbleToWrap } from './own-seal.ts';

/** Refusal 400 for an address that cannot be dialled. */
export function checkClusterAddr(address: string): void {
  if (address !== '') parseClusterAddrs([address]);
}

/** Returns `host:port` for each address. Refusal 400 if one cannot be dialled. */
export function parseClusterAddrs(given: readonly string[]): readonly string[] {
  const addresses = given.flatMap((address) => dialAddress(address) ?? []);
  if (addresses.length < given.length) throw badRequest(ENROLL_TEXT.badClusterAddr);
  return addresses;
}

/**
 * The response to `generate-public-key`. The pair is stored at `key` until an activation token that was sealed to it has been
 * used.
 */
export async function publicKeyResponse({ barrier, env }: SkeletonDeps, key: string): Promise<Response> {
  return { data: { secondary_public_key: await generateKeyPair(barrier, key, env.crypto) } };
}

/**
 * Returns the activation token that was given to `secondary/enable`. It can be used only once, so this cluster's seal is tested
 * first.
 */
export async function requireActivationToken(
  { seal }: SkeletonDeps,
  { token }: ConnectOptions,
  signal: Signal,
): Promise<string> {
  if (token === undefined || token.trim() === '') throw badRequest(ENROLL_TEXT.missingToken);
  await mustBeAbleToWrap(seal, signal);
  return token;
}

/** Rethrows a failure to connect to the primary as a Refusal for the client. */
export function refuseConnection(error: unknown): never {
  throw connectRefusal(error);
}

/** The response to a command: 200, no data, warnings, as from Vault (its API pages say 204). */
export function accepted(...warnings: readonly (string | undefined)[]): Response {
  return { status: 200, data: null, warnings: warnings.filter((warning) => warning !== undefined) };
}
