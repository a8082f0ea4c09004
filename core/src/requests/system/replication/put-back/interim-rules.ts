/**
 * A stranded set is folded to the last version of each policy and login. Between two changes of one, it had a version that
 * put-back does not see, and that may have kept somebody from a write.
 */

import type { LostOp } from '../stranded/lost-changes.ts';
import { governsLogin } from './revived-access.ts';
import type { RuleMatch } from './rules.ts';

export class InterimRules {
  /** The WAL entry of its first change, by the ID of a policy or a login. */
  readonly #firsts = new Map<string, number>();
  #from = Number.POSITIVE_INFINITY;
  #until = 0;

  /** Records each operation of the set, in order. */
  see({ owner, record }: LostOp, ruling: RuleMatch): void {
    if (owner === undefined || record === undefined || ruling.way !== 'rows') return;
    const { kind } = ruling.rule;
    if (kind !== 'policy' && !governsLogin(owner.mount, kind)) return;
    const first = this.#firsts.get(ruling.id) ?? record.index;
    this.#firsts.set(ruling.id, first);
    if (first === record.index) return;
    this.#from = Math.min(this.#from, first);
    this.#until = record.index;
  }

  /** Whether such a version may have been in force at this WAL entry. */
  mayGovern(index: number): boolean {
    return this.#from < index && index < this.#until;
  }
}
