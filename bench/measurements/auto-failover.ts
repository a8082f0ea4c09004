/** Automatic failover as a client of Vault Agent sees it. The chaos scenarios inject the faults, and their checker judges each round. */
import { endAll, runScenario } from '../../tests/chaos/run.ts';
import type { Scenario } from '../../tests/chaos/scenario.ts';
import { linkCutScenario, SHORTEST, siteLossScenario } from '../../tests/chaos/scenarios/witness-agent.ts';
import { must } from '../../tools/need.ts';
import { measurement, type Run } from '../measurement.ts';
import { atMost } from '../results/figure.ts';
import { twoCoresOf } from '../rig/machine.ts';

const SEED = 1;
const { delay } = SHORTEST;

export const siteLosses = measurement({
  about: 'automatic failovers of three-node sites, until Vault Agent writes again through HAProxy (root)',
  sizes: { rounds: siteLossScenario.rounds },
  async measure(run, { rounds }) {
    const of = await samplesOf(run, siteLossScenario, rounds);
    const beyond = of('firstWriteS').map((seconds) => seconds - delay);
    run.report({
      name: `loss to first write, with a delay of ${delay} s`,
      unit: 's',
      samples: of('firstWriteS'),
    });
    run.report({
      name: 'beyond the delay, at worst',
      unit: 's',
      samples: [Math.max(...beyond)],
      target: atMost(5),
    });
    run.report({ name: 'loss to last failed request', unit: 's', samples: of('lastFailureS') });
    run.report({ name: 'stranded by a loss', unit: 'writes', samples: of('stranded') });
  },
});

export const linkCuts = measurement({
  about: 'cuts of the link or the witness, which must cause no failover and fail no request (root)',
  sizes: { rounds: linkCutScenario.rounds },
  async measure(run, { rounds }) {
    const of = await samplesOf(run, linkCutScenario, rounds);
    const sum = (quantity: string) => of(quantity).reduce((total, one) => total + one, 0);
    const long = of('lengthS').filter((seconds) => seconds > delay).length;
    run.report({
      name: `length of a cut; ${long} outlast the delay of ${delay} s`,
      unit: 's',
      samples: of('lengthS'),
    });
    run.report({
      name: `failed, of ${sum('requests')}`,
      unit: 'requests',
      samples: [sum('failed')],
      target: atMost(0),
    });
    run.report({ name: 'slowest request of a cut', unit: 'ms', samples: of('slowestMs') });
  },
});

async function samplesOf(run: Run, scenario: Scenario, rounds: number) {
  // The servers inherit the cores of this process.
  must('taskset', ['-cp', twoCoresOf(run), String(process.pid)]);
  run.cleanup.defer(endAll);
  const { held, line, world } = await runScenario(scenario, SEED, rounds, 0);
  if (!held) throw new Error(line);
  run.say(line);
  return (quantity: string): readonly number[] =>
    world.tally.samples.flatMap((sample) => sample[quantity] ?? []);
}
