/** The steps of `operator deploy up` and their dependencies. A step may be interrupted anywhere, and then starts again. */
import { fingerprint } from './state.ts';

export type Step = {
  readonly title: string;
  readonly after: readonly Step[];
  /**
   * Set for a step that later runs skip: its completion is saved under `name`, with a hash of its input. It runs again if the
   * input changes. A step without `once` is part of every run.
   */
  readonly once: { readonly name: string; readonly fingerprint: string } | undefined;
  perform(): Promise<unknown>;
};

export class Steps {
  readonly #steps: Step[] = [];

  add(
    title: string,
    after: readonly Step[],
    perform: Step['perform'],
    once?: readonly [name: string, input?: unknown],
  ): Step {
    const step = { title, after, perform, once: once && { name: once[0], fingerprint: fingerprint(once) } };
    this.#steps.push(step);
    return step;
  }

  /** The steps added so far. */
  all(): readonly Step[] {
    return [...this.#steps];
  }
}
