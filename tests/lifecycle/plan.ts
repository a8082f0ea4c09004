/** Chooses, parses and shortens sequences of steps, and derives which ordered pairs are possible. Starts nothing. */
import { Random } from '../chaos/random.ts';
import type { Shape } from './shapes.ts';
import type { Move, Situation, Step } from './step.ts';
import { STEPS } from './steps.ts';

const MOVE_SEED_MAX = 99;

/** Steps, and the situation after them. */
type Path = { readonly now: Situation; readonly steps: readonly Step[] };

function pairOf(first: string, second: string): string {
  return `${first} > ${second}`;
}

export function pairsIn(names: readonly string[]): readonly string[] {
  return names.slice(1).map((name, at) => pairOf(names[at] ?? '', name));
}

/** Every ordered pair that no reachable situation allows, with the reasons. */
export function impossiblePairs(shape: Shape): ReadonlyMap<string, string> {
  const reached = [...pathsFrom({ now: startOf(shape), steps: [] }, shape, STEPS)];
  const reasons = (step: Step, paths: readonly Path[]): string | false => {
    const all = paths.map(({ now }) => obstacleOf(step, now, shape));
    return !all.includes(false) && [...new Set(all)].join(', or ');
  };
  const impossible = new Map<string, string>();
  for (const first of STEPS) {
    const never = reasons(first, reached);
    const next = reached.filter(({ steps }) => steps.at(-1) === first);
    for (const second of STEPS) {
      const why = never || reasons(second, next);
      if (why) impossible.set(pairOf(first.name, second.name), why);
    }
  }
  return impossible;
}

/**
 * A random walk that always takes a shortest way to a pair that is neither in `covered` nor in the walk. It is shorter than
 * `length` when no such pair is within reach. It begins with `start`.
 */
export function choose(
  shape: Shape,
  seed: number,
  length: number,
  covered: Iterable<string> = [],
  start: readonly Move[] = [],
): readonly Move[] {
  const random = new Random(seed);
  const done = new Set(covered);
  const lastPair = ({ steps }: Path) => pairsIn(steps.slice(-2).map(({ name }) => name))[0];
  const isNew = (pair: string | undefined) => pair !== undefined && !done.has(pair);
  let walk: Path = {
    now: start.reduce((now, { step }) => after(step, now, shape), startOf(shape)),
    steps: start.map(({ step }) => step),
  };
  const wayToNewPair = (order: readonly Step[]): Path | undefined => {
    for (const path of pathsFrom(walk, shape, order)) if (isNew(lastPair(path))) return path;
    return undefined;
  };
  for (;;) {
    const order = STEPS.map((step) => ({ step, rank: random.next() }))
      .sort((a, b) => a.rank - b.rank)
      .map(({ step }) => step);
    const next = wayToNewPair(order);
    if (next === undefined || next.steps.length > length) break;
    done.add(lastPair(next) ?? '');
    walk = next;
  }
  return walk.steps.map((step, at) => start[at] ?? { step, seed: random.between(1, MOVE_SEED_MAX) });
}

/** Walks that together take every possible ordered pair of steps, for the seeds from `seed` on. */
export function* cover(shape: Shape, seed: number, length: number): Generator<readonly Move[]> {
  const covered = new Set<string>();
  for (let next = seed; ; next++) {
    const moves = choose(shape, next, length, covered);
    if (moves.length === 0) return;
    for (const pair of pairsIn(moves.map(({ step }) => step.name))) covered.add(pair);
    yield moves;
  }
}

/** Why `moves` cannot run in this order; false if they can. */
export function mistakeIn(shape: Shape, moves: readonly Move[]): string | false {
  let now = startOf(shape);
  for (const [at, { step }] of moves.entries()) {
    const obstacle = obstacleOf(step, now, shape);
    if (obstacle) return `step ${at + 1} (${step.name}) cannot run: ${obstacle}`;
    now = after(step, now, shape);
  }
  return false;
}

export function formatMoves(moves: readonly Move[]): string {
  return moves.map(({ step, seed }) => `${step.name}:${seed}`).join(',');
}

export function parseMoves(text: string): readonly Move[] {
  return (text === '' ? [] : text.split(',')).map((word) => {
    const [, name, seed = '1'] = /^([a-z-]+)(?::(\d{1,9}))?$/.exec(word) ?? [];
    const step = STEPS.find((known) => known.name === name);
    if (step === undefined) throw new Error(`unknown step "${word}"`);
    return { step, seed: Number(seed) };
  });
}

/** Leaves out ever smaller parts of `moves` while the rest still `fails`. */
export async function shrink(
  shape: Shape,
  moves: readonly Move[],
  fails: (moves: readonly Move[]) => Promise<boolean>,
): Promise<readonly Move[]> {
  const tried = new Set<string>();
  let shortest = moves;
  for (let size = moves.length; size > 0; size = size > 2 ? Math.ceil(size / 2) : size - 1) {
    // From the end, so that a step goes before the one that it depends on.
    for (let end = shortest.length; end > 0; end -= size) {
      const rest = [...shortest.slice(0, Math.max(0, end - size)), ...shortest.slice(end)];
      if (mistakeIn(shape, rest) || tried.has(formatMoves(rest))) continue;
      tried.add(formatMoves(rest));
      if (await fails(rest)) shortest = rest;
    }
  }
  return shortest;
}

function startOf({ nodes, fromRelease }: Shape): Situation {
  return {
    nodes: nodes.start,
    otherNodes: nodes.start,
    hasSecondary: true,
    isAutomatic: false,
    hasSnapshot: false,
    hasBackup: false,
    stranded: 'none',
    released: fromRelease ? 2 : 0,
    mayRollBack: fromRelease === true,
  };
}

function after(step: Step, now: Situation, shape: Shape): Situation {
  return { ...now, mayRollBack: now.mayRollBack && step.onRelease === true, ...step.effect?.(now, shape) };
}

function obstacleOf(step: Step, now: Situation, shape: Shape): string | false {
  const waits = now.released > 0 && !step.onRelease;
  return step.obstacle?.(now, shape) || (waits && 'a cluster still runs the release');
}

/** Continuations of `start`, shortest first. Each situation is continued once for each step that leads to it. */
function* pathsFrom(start: Path, shape: Shape, order: readonly Step[]): Generator<Path> {
  const seen = new Set<string>();
  const queue = [start];
  for (const { now, steps } of queue) {
    for (const step of order) {
      if (obstacleOf(step, now, shape)) continue;
      const path = { now: after(step, now, shape), steps: [...steps, step] };
      yield path;
      const key = `${step.name} ${Object.values(path.now)}`;
      if (!seen.has(key)) queue.push(path);
      seen.add(key);
    }
  }
}
