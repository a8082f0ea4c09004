/** Automatic failover as a client of Vault Agent sees it. The chaos scenarios inject the faults, and their checker judges each round. */
import { runScenario } from '../../tests/chaos/run.ts';
import type { Scenario } from '../../tests/chaos/scenario.ts';
import { wanScenario } from '../../tests/chaos/scenarios/wan.ts';
import { linkCutScenario, SHORTEST, siteLossScenario } from '../../tests/chaos/scenarios/witness-agent.ts';
import { endAll } from '../../tests/chaos/world.ts';
import { must } from '../../tools/need.ts';
import { measurement, type Run } from '../measurement.ts';
import { atLeast, atMost, median } from '../results/figure.ts';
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

export const wan = measurement({
  about: 'an initial sync, renewals and elections over a link with 100 ms, 1% loss and 10 Mbit/s (root)',
  sizes: { rounds: wanScenario.rounds },
  async measure(run, { rounds }) {
    const of = await samplesOf(run, wanScenario, rounds);
    const megabytes = (quantity: string) => of(quantity).map((bytes) => bytes / 1e6);
    run.report({
      name: 'median latency of a renewal',
      unit: 'ms',
      samples: [median(of('renewalMs'))],
      beside: { name: 'a write', samples: [median(of('writeMs'))] },
      target: atMost(1.3, 'ratio'),
    });
    run.report({
      name: 'initial sync, on the wire',
      unit: 'MB',
      samples: megabytes('wireBytes'),
      beside: { name: 'its secrets', samples: megabytes('dataBytes') },
      target: atMost(1.2, 'ratio'),
    });
    run.report({
      name: 'initial sync',
      unit: 's',
      samples: of('syncS'),
      beside: { name: 'a plain TCP copy', samples: of('copyS') },
      target: atMost(1.5, 'ratio'),
    });
    run.report({
      name: `time armed, through ${2 * rounds} elections`,
      unit: '%',
      samples: [(100 * of('isArmed').filter(Boolean).length) / of('isArmed').length],
      target: atLeast(100),
    });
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
