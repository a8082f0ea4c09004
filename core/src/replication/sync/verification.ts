/**
 * After a Merkle sync, a secondary asks its primary to verify its own stored data. The secondary's pings carry a request number,
 * and the primary's pongs repeat it once an integrity check that began after the request has passed. `adoptedAt` is the WAL index
 * at which the primary last accepted damaged data as lost, or 0.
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

  /** Starts an integrity check for a new request number. Returns the result for the pong once that check has passed. */
  answer(request: number | undefined): Verified | undefined {
    if (request === undefined) return undefined;
    if (this.#last?.request !== request) this.#last = { request, passed: this.#integrity.requestCheck() };
    const passed = this.#last.passed();
    return passed && { request, adoptedAt: passed.adoptedAt };
  }
}

/** The wire encoding of the result. */
export const VERIFIED: Field<Verified | undefined> = {
  write: (to, verified) => (verified ? to.number(verified.request).number(verified.adoptedAt) : to.number(0)),
  read(from) {
    const request = from.number();
    return request === 0 ? undefined : { request, adoptedAt: from.number() };
  },
};
