/** `npm run fuzz`: every parser, or one, on mutated inputs. */
import { parseArgs } from 'node:util';
import { argumentsOf, type Command, wholeNumber, wrongArgument } from '../../../tools/arguments.ts';
import { fuzz, tryLarge } from './engine.ts';
import { TARGETS, WATCHED } from './targets.ts';
import { uncountedMs } from './uncounted.ts';

const NAMES = TARGETS.map((target) => target.name).join(', ');

const COMMAND: Command = {
  name: 'fuzz',
  usage: `npm run fuzz -- [--target NAME] [--execs N] [--seed S]

Runs coverage-guided fuzzing of the parsers. None may crash, block, or retain much more memory than its input takes.
Prints one line for each parser, and every finding with its input. Exits with 1 if there is a finding.

  --target NAME  one of ${NAMES}; all of them when absent
  --execs N      inputs for each; 1000000 by default
  --seed S       the same seed makes the same inputs; 1 by default
  --help         this text`,
};

const { values } = argumentsOf(COMMAND, () =>
  parseArgs({
    options: {
      execs: { type: 'string', default: '1000000' },
      seed: { type: 'string', default: '1' },
      target: { type: 'string' },
    },
  }),
);
const seed = wholeNumber(COMMAND, 'seed', values.seed);
const execs = wholeNumber(COMMAND, 'execs', values.execs, 1);
const targets = TARGETS.filter((target) => values.target === undefined || target.name === values.target);
if (targets.length === 0) wrongArgument(COMMAND, `unknown target ${values.target}; known: ${NAMES}`);
const large = new Map(
  await Array.fromAsync(targets, async (target) => [target, await tryLarge(target)] as const),
);
let findings = 0;
for (const target of targets) {
  const report = await fuzz(target, { seed, execs, watch: WATCHED, measure: uncountedMs });
  const found = [...(large.get(target) ?? []), ...report.findings];
  const rate = Math.round(report.execs / report.seconds);
  console.log(
    `${target.name.padEnd(14)} ${report.execs} inputs, ${rate}/s, ${report.refused} refused, ${report.blocks} blocks, pool ${report.pool}, ${found.length} findings`,
  );
  for (const finding of found) console.log(`  ${finding.kind}: ${finding.detail}\n  input: ${finding.input}`);
  findings += found.length;
}
process.exitCode = findings === 0 ? 0 : 1;
