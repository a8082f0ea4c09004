/** Runs the histories of a range of seeds, and reports a failing one. */

import { GROUP_SIZE, groupOf, historyOf } from './generate.ts';
import { type Result, runTogether } from './run.ts';
import { SCRIPTED } from './scripted.ts';
import { isEvent, type Step } from './steps.ts';

/** A history always runs with its whole group, so that a replay is exact. */
export async function* resultsOf(first: number, last: number): AsyncGenerator<Result> {
  for (let group = groupOf(first); group <= groupOf(last); group++) {
    const scripted = SCRIPTED.get(group * GROUP_SIZE);
    const histories = scripted
      ? [scripted]
      : Array.from({ length: GROUP_SIZE }, (_, at) => historyOf(group * GROUP_SIZE + at));
    yield* (await runTogether(histories)).filter(({ history: { seed } }) => seed >= first && seed <= last);
  }
}

/** Removes steps while the history, run alone, fails the same check. */
export async function shrunk(failed: Result): Promise<Result> {
  let best = failed;
  for (let count = Number.POSITIVE_INFINITY; best.history.steps.length < count;) {
    count = best.history.steps.length;
    for (let at = count - 1; at >= 0; at--) {
      const { steps } = best.history;
      if (!isOptional(steps[at])) continue;
      const [result] = await runTogether([{ ...best.history, steps: steps.toSpliced(at, 1) }]);
      if (result !== undefined && result.violation?.check === failed.violation?.check) best = result;
    }
  }
  return best;
}

function headlineOf({ history, violation }: Result): string {
  return `seed ${history.seed} (histories): ${violation === undefined ? 'passes' : `${violation.check} ${violation.text}`}`;
}

export function reportOf(result: Result): string {
  const replay = `Replay it with: npm run search -- histories --seed ${result.history.seed} --count 1`;
  return [headlineOf(result), ...result.lines.map((line) => `  ${line}`), replay].join('\n');
}

function isOptional(step: Step | undefined): boolean {
  return step !== undefined && (!isEvent(step) || step.kind === 'rotate-barrier');
}
