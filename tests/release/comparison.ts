/** Takes each step on the release and on the build under test, and collects what the build breaks. */
import { setTimeout as sleep } from 'node:timers/promises';
import { changesBetween, type Observation } from './observation.ts';

/** A deliberate change of what the last release did. */
export type Break = {
  /** Matches whole lines of the report, as `STEP: CHANGE`. */
  readonly change: RegExp;
  /** Words of its line in the upgrade steps. Without that line the change is not accepted. */
  readonly step: string;
};

export type Accepted = { readonly breaks: readonly Break[]; readonly changelog: string };

type Observe<Side> = (side: Side) => Promise<Observation>;

const POLL_MS = 250;
/** For one read, and for all reads that end with a difference. */
const POLLS_MAX = 80;
const FAILED_POLLS_MAX = 240;

export class Comparison<Side> {
  steps = 0;
  facts = 0;
  readonly #sides: readonly [released: Side, built: Side];
  readonly #accepted: Accepted;
  readonly #used = new Set<Break>();
  readonly #unlisted: string[] = [];
  readonly #trace: (line: string) => void;
  #failedPolls = 0;

  constructor(released: Side, built: Side, accepted: Accepted, trace: (line: string) => void = () => {}) {
    this.#sides = [released, built];
    this.#accepted = accepted;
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
      const changes = changesBetween(...both).filter((change) => !this.#breakOf(`${name}: ${change}`));
      if (changes.length === 0) return this.#record(name, both);
      if (polls >= POLLS_MAX || this.#failedPolls >= FAILED_POLLS_MAX) {
        this.#failedPolls += polls;
        return this.#record(name, both);
      }
      await sleep(POLL_MS);
    }
  }

  /** The changes that are not listed, and the listed ones that did not occur or have no upgrade step. */
  failures(): readonly string[] {
    const stale = this.#accepted.breaks.filter((one) => !this.#used.has(one));
    return [
      ...this.#unlisted,
      ...stale.map(({ change }) => `the break ${change} matches no change`),
      ...missingSteps(this.#accepted),
    ];
  }

  #record(name: string, [released, now]: readonly [Observation, Observation]): Observation {
    this.steps += 1;
    this.facts += new Set(released.facts).size;
    this.#trace(`${name}: ${released.outcome}; ${[...new Set(released.facts)].join('; ')}`);
    for (const change of changesBetween(released, now)) {
      const line = `${name}: ${change}`;
      const listed = this.#breakOf(line);
      const excerpts =
        released.outcome === now.outcome
          ? []
          : [released, now].map(({ excerpt = '' }) => JSON.stringify(excerpt));
      if (listed === undefined) this.#unlisted.push([line, ...excerpts].join('\n    '));
      else this.#used.add(listed);
    }
    return released;
  }

  #breakOf(line: string): Break | undefined {
    return this.#accepted.breaks.find(({ change }) => change.exec(line)?.[0] === line);
  }
}

/** Names the breaks that lack their line under "Before you upgrade", in the newest section of the changelog. */
export function missingSteps({ breaks, changelog }: Accepted): readonly string[] {
  const [, newest = ''] = changelog.split(/^## /m);
  const steps = newest.split(/^### /m).find((part) => part.startsWith('Before you upgrade\n')) ?? '';
  return breaks
    .filter(({ step }) => step.trim() === '' || !steps.replaceAll(/\n +/g, ' ').includes(step))
    .map(({ change, step }) => `the break ${change} needs an upgrade step with "${step}" in CHANGELOG.md`);
}
