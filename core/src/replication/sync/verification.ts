/**
 * After a Merkle sync, a secondary asks its primary to verify its own data. Each ping names the request by a number, and
 * pongs repeat it once a check that began afterwards has passed. Older versions send neither, so nothing counts as verified.
 */
import type { Integrity, Passed } from '../../storage/ledger/integrity/integrity.ts';
import type { FrameReader, FrameWriter } from '../link/frames/wire.ts';

export type Verified = Passed & { readonly request: number };

/** The primary's side, for one connection. */
export class VerificationRequests {
  readonly #integrity: Integrity;
  #last: { readonly request: number; readonly passed: () => Passed | undefined } | undefined;

  constructor(integrity: Integrity) {
    this.#integrity = integrity;
  }

  answer(request: number | undefined): Verified | undefined {
    if (request === undefined) return undefined;
    if (this.#last?.request !== request) this.#last = { request, passed: this.#integrity.requestCheck() };
    const passed = this.#last.passed();
    return passed && { request, adoptedAt: passed.adoptedAt };
  }
}

export function readVerifyRequest(from: FrameReader): { readonly verifyRequest?: number } {
  const verifyRequest = from.more ? from.number() : 0;
  return verifyRequest === 0 ? {} : { verifyRequest };
}

export function writeVerified(to: FrameWriter, verified: Verified | undefined): void {
  to.number(verified?.request ?? 0);
  if (verified !== undefined) to.number(verified.adoptedAt);
}

export function readVerified(from: FrameReader): { readonly verified?: Verified } {
  const request = from.more ? from.number() : 0;
  return request === 0 ? {} : { verified: { request, adoptedAt: from.number() } };
}
