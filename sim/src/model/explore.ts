/** Visits every state of the model, breadth first. */
import { GOALS, START, type State, stepsFrom, type Variant, violationIn } from './protocol.ts';

/** `failure` ends with the shortest sequence of steps that leads to it. */
export type Exploration = { readonly states: number; readonly failure: string | undefined };

type Visit = {
  readonly state: State;
  readonly came: { readonly from: Visit; readonly step: string } | undefined;
  /** The steps that lead here, without faults. */
  readonly before: Visit[];
  readonly parties: string[];
};

export function explore(variant: Variant): Exploration {
  const visits = new Map<string, Visit>([
    [keyOf(START), { state: START, came: undefined, before: [], parties: [] }],
  ]);
  const failed = (what: string, at: Visit) => ({ states: visits.size, failure: `${what}: ${traceOf(at)}` });
  for (const from of visits.values()) {
    const violation = violationIn(from.state, variant);
    if (violation !== undefined) return failed(violation, from);
    for (const [step, parties, change] of stepsFrom(from.state, variant)) {
      const state = { ...from.state, ...change };
      const key = keyOf(state);
      let next = visits.get(key);
      if (next === undefined) {
        next = { state, came: { from, step }, before: [], parties: [] };
        visits.set(key, next);
      }
      if (parties === 'x' || next === from) continue;
      next.before.push(from);
      next.parties.push(parties);
    }
  }
  const all = [...visits.values()];
  for (const { failure, working, applies, goal } of GOALS) {
    const good = new Set(all.filter(({ state }) => goal(state, variant)));
    for (const { before, parties } of good)
      for (const [at, visit] of before.entries())
        if (!good.has(visit) && [...(parties[at] ?? '')].every((party) => working.includes(party)))
          good.add(visit);
    const stuck = all.find((visit) => applies(visit.state, variant) && !good.has(visit));
    if (stuck !== undefined) return failed(failure, stuck);
  }
  return { states: visits.size, failure: undefined };
}

function keyOf(state: State): string {
  return Object.values(state)
    .map((value) =>
      typeof value === 'object' ? Object.values(value).join('/') : value === true ? 1 : value || '',
    )
    .join()
    .concat(state.late === 0 ? '0' : '');
}

function traceOf({ came }: Visit): string {
  if (came === undefined) return '';
  return came.from.came === undefined ? came.step : `${traceOf(came.from)}, ${came.step}`;
}
