/**
 * Tracks the WAL range in which a policy or a login had an intermediate version. Put-back sees only the last lost version of
 * each. An intermediate version may have denied access to data that was written while it applied.
 */

import type { LostOp } from '../stranded/lost-changes.ts';
import { governsLogin } from './revived-access.ts';
import type { RuleMatch } from './rules.ts';

export class InterimRules {
  /** The WAL index of the first lost change of each policy or login, by its ID. */
  readonly #firsts = new Map<string, number>();
  #from = Number.POSITIVE_INFINITY;
  #until = 0;

  /**
   * Records one operation of the stranded set. Call it for each, in WAL order. Only changes of policies and logins that are put
   * back as whole entries count.
   */
  see({ owner, record }: LostOp, ruling: RuleMatch): void {
    if (owner === undefined || record === undefined || ruling.way !== 'rows') return;
    const { kind } = ruling.rule;
    if (kind !== 'policy' && !governsLogin(owner.mount, kind)) return;
    const first = this.#firsts.getOrInsert(ruling.id, record.index);
    if (first === record.index) return;
    this.#from = Math.min(this.#from, first);
    this.#until = record.index;
  }

  /** Whether an intermediate version may have been in force at this WAL index. */
  mayGovern(index: number): boolean {
    return this.#from < index && index < this.#until;
  }
}
