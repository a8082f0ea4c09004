/**
 * The longest stalls of each piece of work, round by round. The host of a virtual machine takes the processor away for tens of
 * milliseconds, and the guest counts that as CPU time. A stall of the server's own comes back, so the target judges medians.
 */
import type { Run } from '../measurement.ts';
import { atMost, formatValue, median, percentile } from '../results/figure.ts';
import { secondsOf } from '../rig/turns.ts';
import type { Watch } from './watch.ts';

const KINDS = {
  cpu: 'most CPU in one stall',
  own: 'longest own stall',
  wait: 'longest wait of another client',
} as const;

type Samples = Record<keyof typeof KINDS, number[]>;

export class Tally {
  readonly #run: Run;
  readonly #samples = new Map<string, Samples>();

  constructor(run: Run) {
    this.#run = run;
  }

  /** Runs `work`, and notes the stalls of each watch under its name. */
  async during(watches: Readonly<Record<string, Watch>>, work: () => Promise<unknown>): Promise<void> {
    for (const watch of Object.values(watches)) await watch.look();
    const tookS = await secondsOf(work);
    for (const [name, watch] of Object.entries(watches)) {
      const { pings, loop } = await watch.look();
      const waitMs = percentile(pings, 1);
      const samples = this.#samples.getOrInsertComputed(name, () => ({ cpu: [], own: [], wait: [] }));
      samples.cpu.push(loop.cpuMax);
      samples.own.push(loop.ownMax);
      samples.wait.push(waitMs);
      const longest = `CPU ${formatValue(loop.cpuMax)}, own stall ${formatValue(loop.ownMax)}, wait ${formatValue(waitMs)}`;
      const p99s = `own stall ${formatValue(loop.ownP99)}, wait ${formatValue(percentile(pings, 0.99))}`;
      const collections = loop.collections.map((kind) => `; with a ${kind} collection`).join('');
      this.#run.say(
        `${name}: ${formatValue(tookS)} s; longest in ms: ${longest}; p99: ${p99s}${collections}`,
      );
    }
  }

  /** Rows for each piece of work, and the one with the highest median against the target. */
  report(): void {
    const run = this.#run;
    for (const [name, { cpu, own, wait }] of this.#samples) {
      run.report({ name: `${name}: CPU`, unit: 'ms', samples: cpu });
      run.report({ name: `${name}: own stall`, unit: 'ms', samples: own });
      run.report({ name: `${name}: wait of another client`, unit: 'ms', samples: wait });
    }
    const among = run.only === '' ? '' : `, "${run.only}" only`;
    for (const kind of ['cpu', 'own', 'wait'] as const) {
      const all = [...this.#samples.values()].map((samples) => samples[kind]);
      const worst = all.toSorted((a, b) => median(a) - median(b)).at(-1) ?? [];
      run.report({ name: KINDS[kind] + among, unit: 'ms', samples: worst, target: atMost(20) });
      run.report({
        name: `${KINDS[kind]} of all rounds${among}`,
        unit: 'ms',
        samples: [Math.max(...all.flat())],
      });
    }
  }
}
