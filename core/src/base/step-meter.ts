/** Counts the steps of synchronous work whose size a client controls, such as patterns times values. */
import { type Charge, REQUEST_STEPS_MAX, TOO_MANY_STEPS } from './charge.ts';
import { Refusal } from './refusal.ts';

/** Receives the cost of some work in steps before it is done, and throws to abort it. */
export type StepMeter = (steps: number) => void;

/** For work that is bounded in another way. */
export const UNMETERED: StepMeter = () => undefined;

/**
 * Steps are charged in portions of this size, about half a millisecond. So a paced loop, such as a search, can do any number of
 * cheap evaluations if each has a meter of its own.
 */
const PORTION_STEPS = 16_384;

/** Returns a meter for one evaluation, which throws like `Charge.spend`. Without a `charge`, it has the bound of one request. */
export function stepMeter(charge?: Pick<Charge, 'spend'>): StepMeter {
  let due = 0;
  return (steps) => {
    due += steps;
    if (due < PORTION_STEPS) return;
    if (charge !== undefined) {
      charge.spend(due);
      due = 0;
    } else if (due > REQUEST_STEPS_MAX) throw new Refusal(413, TOO_MANY_STEPS);
  };
}
