/** Parses OpenBao's `initialize` stanzas, which list the API requests that a new cluster runs when it initializes itself. */
import { checkStep, STEP_FIELDS, type Step, stepProblem } from '@holdfast/core/node/self-init/steps';
import type { BlockReader } from './block-reader.ts';
import type { Findings, Positioned } from './findings.ts';
import type { SealsConfig } from './seal-stanza.ts';

const NAME = /^[A-Za-z_][\w-]*$/;

/** Reads the stanzas of one file. Returns one step for each `request` block. */
export function readInitialize(file: BlockReader): readonly Positioned<Step>[] {
  const { findings } = file;
  return file.blocks('initialize', 1).flatMap(({ labels: [outer = ''], body, place }) => {
    const block = file.inner(body, ` in initialize "${outer}"`);
    const when = block.plain('when') ?? true;
    const requests = block.blocks('request', 1);
    block.finish('refuse');
    if (requests.length === 0) findings.problem(place, `initialize "${outer}" needs a "request" block`);
    return requests.map(({ labels: [inner = ''], ...request }) => {
      const name = `${outer}.${inner}`;
      if (!NAME.test(outer) || !NAME.test(inner))
        findings.problem(request.place, `initialize request "${name}": each name must match ${NAME.source}`);
      const reader = block.inner(request.body, ` in initialize request "${name}"`);
      const fields = Object.fromEntries(
        STEP_FIELDS.map((field) => [field, reader.plain(field) ?? undefined]),
      );
      const conditions = [when, reader.plain('when') ?? true];
      reader.finish('refuse');
      return { value: { name, conditions, fields }, place: request.place };
    });
  });
}

/** Checks the steps of all files together: they need an auto seal, and each must be valid and have a unique name. */
export function checkInitialize(
  steps: readonly Positioned<Step>[],
  { seals }: SealsConfig,
  findings: Findings,
): void {
  const [first] = steps;
  // An initialized node skips the steps, and may have been migrated to a Shamir seal since.
  if (first !== undefined && seals.every(({ disabled }) => disabled))
    findings.unavailable(first.place, '"initialize" needs an auto seal, because it returns no unseal keys');
  const earlier = new Set<string>();
  for (const { value: step, place } of steps) {
    if (earlier.has(step.name)) findings.problem(place, stepProblem(step, 'the name is used twice'));
    try {
      checkStep(step, earlier);
    } catch (error) {
      findings.problem(place, stepProblem(step, error));
    }
    earlier.add(step.name);
  }
}
