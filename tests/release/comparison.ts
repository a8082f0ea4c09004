/** Takes each step on the release and on the build under test, and collects what the build breaks. */
import { setTimeout as sleep } from 'node:timers/promises';
import { changesBetween, type Observation } from './observation.ts';

export type Correction = {
  /** Matches whole lines of the report, as `STEP: CHANGE`. */
  readonly change: RegExp;
  /** Why the release's result was wrong. */
  readonly reason: string;
};

type Observe<Side> = (side: Side) => Promise<Observation>;

const POLL_MS = 250;
/** For one read, and for all reads that end with a difference. */
const POLLS_MAX = 80;
const FAILED_POLLS_MAX = 240;

export class Comparison<Side> {
  steps = 0;
  facts = 0;
  readonly #sides: readonly [released: Side, built: Side];
  readonly #corrections: readonly Correction[];
  readonly #used = new Set<Correction>();
  readonly #breaks: string[] = [];
  readonly #trace: (line: string) => void;
  #failedPolls = 0;

  constructor(
    released: Side,
    built: Side,
    corrections: readonly Correction[],
    trace: (line: string) => void = () => {},
  ) {
    this.#sides = [released, built];
    this.#corrections = corrections;
    this.#trace = trace;
  }

  /** Work that is not compared, such as waiting. */
  onBoth<T>(work: (side: Side) => Promise<T>): Promise<readonly [T, T]> {
    return Promise.all([work(this.#sides[0]), work(this.#sides[1])]);
  }

  /** Returns what the release did. */
  async step(name: string, observe: Observe<Side>): Promise<Observation> {
    return this.#record(name, await this.onBoth(observe));
  }

  /** A step that later ones depend on. If the release refuses it, they would have nothing to compare, which is no fault of this build. */
  async required(name: string, observe: Observe<Side>): Promise<void> {
    const both = await this.onBoth(observe);
    const [{ outcome, isUnknown, excerpt }] = both;
    if (!isUnknown && !/^(?:status 2|exit code 0)/.test(outcome))
      throw new Error(`the release refuses ${name}: ${excerpt}`);
    this.#record(name, both);
  }

  /** A step without effects. It is repeated while the sides differ, because background work may be ahead on one of them. */
  async read(name: string, observe: Observe<Side>): Promise<Observation> {
    for (let polls = 0; ; polls++) {
      const both = await this.onBoth(observe);
      const changes = changesBetween(...both).filter((change) => !this.#correctionOf(`${name}: ${change}`));
      if (changes.length === 0) return this.#record(name, both);
      if (polls >= POLLS_MAX || this.#failedPolls >= FAILED_POLLS_MAX) {
        this.#failedPolls += polls;
        return this.#record(name, both);
      }
      await sleep(POLL_MS);
    }
  }

  /** The changes that are not listed, and the listed ones that did not occur. */
  failures(): readonly string[] {
    const stale = this.#corrections.filter((correction) => !this.#used.has(correction));
    return [...this.#breaks, ...stale.map(({ change }) => `the correction ${change} matches no change`)];
  }

  #record(name: string, [released, now]: readonly [Observation, Observation]): Observation {
    this.steps += 1;
    this.facts += new Set(released.facts).size;
    this.#trace(`${name}: ${released.outcome}; ${[...new Set(released.facts)].join('; ')}`);
    for (const change of changesBetween(released, now)) {
      const line = `${name}: ${change}`;
      const correction = this.#correctionOf(line);
      const excerpts =
        released.outcome === now.outcome
          ? []
          : [released, now].map(({ excerpt = '' }) => JSON.stringify(excerpt));
      if (correction === undefined) this.#breaks.push([line, ...excerpts].join('\n    '));
      else this.#used.add(correction);
    }
    return released;
  }

  #correctionOf(line: string): Correction | undefined {
    return this.#corrections.find(({ change }) => change.exec(line)?.[0] === line);
  }
}
