/** A refusal for wrong credentials. Such refusals are counted, and eventually lock a user out. */
import { Refusal } from '../../../base/refusal.ts';

export class WrongCredentials extends Refusal {
  /** Whether the user exists. The response does not reveal it. */
  readonly known: boolean;
  constructor(errors: string | readonly string[], known: boolean) {
    super(400, errors);
    this.known = known;
  }
}
