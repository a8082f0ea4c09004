/** Runs two sides in alternating turns (A B, B A, A B), so that drift in the machine's speed favours neither. */
import type { Run } from '../measurement.ts';
import type { Figure, Target } from '../results/figure.ts';

/** Ends the name of a figure of CPU time for each operation. */
export const CPU_SUFFIX = ': CPU';

type Sample = Readonly<Record<string, number>>;

export type Side<Taken> = { readonly name: string; readonly turn: () => Promise<Taken> };

/** Reports one quantity of the samples, beside the other side's where that has it too. */
export type ReportFigure<Taken> = (
  quantity: keyof Taken,
  name: string,
  unit: string,
  target?: Target,
) => Figure;

/** Runs both sides for `rounds` rounds, and returns a function that reports their samples. */
export async function alternate<Taken extends Sample>(
  run: Pick<Run, 'say' | 'report'>,
  rounds: number,
  turn: () => Promise<Taken>,
  other?: Side<NoInfer<Partial<Taken>>>,
): Promise<ReportFigure<Taken>> {
  const ours: Partial<Taken>[] = [];
  const theirs: Partial<Taken>[] = [];
  const sides = [async () => ours.push(await turn()), async () => other && theirs.push(await other.turn())];
  for (let round = 1; round <= rounds; round++) {
    if (rounds > 1) run.say(`round ${round} of ${rounds}`);
    for (const side of sides) await side();
    sides.reverse();
  }
  return (quantity, name, unit, target) => {
    const of = (all: readonly Partial<Taken>[]): number[] => all.flatMap((sample) => sample[quantity] ?? []);
    const beside = other && of(theirs).length > 0 ? { name: other.name, samples: of(theirs) } : undefined;
    const figure = { name, unit, samples: of(ours), beside, target };
    run.report(figure);
    return figure;
  };
}

export async function secondsOf(work: () => Promise<unknown>): Promise<number> {
  const begun = performance.now();
  await work();
  return (performance.now() - begun) / 1000;
}
