/** Refused because what should prove who logs in does not: such refusals are counted, and lock a user out in the end. */
import { Refusal } from '../../../base/refusal.ts';

export class WrongCredentials extends Refusal {
  /** Whether there is such a user. The answer does not tell. */
  readonly known: boolean;
  constructor(errors: string | readonly string[], known: boolean) {
    super(400, errors);
    this.known = known;
  }
}
