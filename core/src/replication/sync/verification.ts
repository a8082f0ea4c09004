/**
 * After a Merkle sync, a secondary asks its primary to verify its own data. Each ping names the request by a number, and
 * pongs repeat it once a check that began afterwards has passed. Older versions send neither, so nothing counts as verified.
 */
import type { Integrity, PassedCheck } from '../../storage/ledger/integrity/integrity.ts';
import type { Field } from '../link/frames/fields.ts';

export type Verified = PassedCheck & { readonly request: number };

/** The primary's side, for one connection. */
export class VerificationRequests {
  readonly #integrity: Integrity;
  #last: { readonly request: number; readonly passed: () => PassedCheck | undefined } | undefined;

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

export const VERIFIED: Field<Verified | undefined> = {
  write: (to, verified) => (verified ? to.number(verified.request).number(verified.adoptedAt) : to.number(0)),
  read(from) {
    const request = from.number();
    return request === 0 ? undefined : { request, adoptedAt: from.number() };
  },
};
