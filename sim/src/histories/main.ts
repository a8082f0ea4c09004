/** `npm run histories`: generated histories of tenants, cut by a failover, restore or deletion, and repaired by the on-call token. */
import { parseArgs } from 'node:util';
import { messageOf } from '@holdfast/api/values';
import { endsOf, wholeNumber, wrongArgument } from '../arguments.ts';
import { headlineOf, reportOf, resultsOf, shrunk } from './campaign.ts';
import { CHECKS } from './oracle.ts';

const DEFAULT_SEEDS = '0..9999';
const PROGRESS_MS = 30_000;

const USAGE = `npm run histories -- [--seed N | --seeds A..B]

Runs generated histories in memory, and checks after each restore, rejoin and repair:

${Object.entries(CHECKS)
  .map(([check, sentence]) => `  ${check.padEnd(9)}${sentence}`)
  .join('\n')}

Exits with 1 if a check fails.

  --seed N       one history, step by step
  --seeds A..B   histories A to B; ${DEFAULT_SEEDS} by default
  --shrink N     reduce the first N failing histories to the steps that matter, and print them; 1 by default
  --fail-fast    stop at the first failing history
  --help         this text`;

function parsedArguments() {
  try {
    return parseArgs({
      options: {
        seed: { type: 'string' },
        seeds: { type: 'string', default: DEFAULT_SEEDS },
        shrink: { type: 'string', default: '1' },
        'fail-fast': { type: 'boolean', default: false },
        help: { type: 'boolean', default: false },
      },
    }).values;
  } catch (error) {
    return wrongArgument(`${messageOf(error).split('. ')[0]}\n\n${USAGE}`);
  }
}

async function main(values: ReturnType<typeof parsedArguments>): Promise<void> {
  const seed = values.seed === undefined ? undefined : wholeNumber('seed', values.seed);
  const [first, last] = seed === undefined ? endsOf('seeds', values.seeds) : [seed, seed];
  const shrinks = wholeNumber('shrink', values.shrink);
  const total = { histories: 0, failed: 0, repaired: 0, owed: 0 };
  const begun = performance.now();
  let reported = begun;
  const summary = () =>
    `${total.histories} histories, ${total.failed} failed, ${total.repaired} changed by a repair, ` +
    `${total.owed} without conflicts, ${((performance.now() - begun) / 1000).toFixed(0)} s`;
  for await (const result of resultsOf(first, last)) {
    total.histories += 1;
    total.repaired += Number(result.isRepaired);
    total.owed += Number(result.isOwed);
    if (seed !== undefined) console.log(reportOf(result));
    if (result.violation !== undefined) {
      total.failed += 1;
      process.exitCode = 1;
      if (total.failed <= shrinks) console.log(`\n${reportOf(await shrunk(result))}\n`);
      else if (seed === undefined) console.log(headlineOf(result));
      if (values['fail-fast']) break;
    }
    if (performance.now() - reported >= PROGRESS_MS) {
      reported = performance.now();
      console.log(`so far: ${summary()}`);
    }
  }
  console.log(summary());
}

const values = parsedArguments();
if (values.help) console.log(USAGE);
else await main(values);
