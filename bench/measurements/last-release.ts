/** The workloads of `raft` and `fleet` with the last release as the peer. CPU time shows a regression that the noise of a rate hides. */
import { join } from 'node:path';
import { LAST_RELEASE } from '../../tests/release/corrections.ts';
import type { Measurement, Run } from '../measurement.ts';
import { atMost } from '../results/figure.ts';
import { builtRelease } from '../rig/released.ts';
import { CPU_SUFFIX } from '../rig/turns.ts';
import { fleet } from './fleet.ts';
import { KV_CASES, raft } from './raft.ts';

/** Two clusters of one version differ by less in the median of these rounds. */
const CPU_RATIO_MAX = 1.1;
const ROUNDS = 7;

export const kvBesideRelease = besideRelease(raft, 'KV reads and writes', KV_CASES);
export const fleetBesideRelease = besideRelease(fleet, 'each workload of "fleet"');

function besideRelease(inner: Measurement, workloads: string, cases = ''): Measurement {
  const withRelease = (run: Run): Run => ({
    ...run,
    peer: run.peer ?? join(builtRelease(run, LAST_RELEASE), 'bin', 'holdfast'),
    only: run.only || cases,
    report(figure) {
      if (figure.name.endsWith(CPU_SUFFIX)) run.report({ ...figure, target: atMost(CPU_RATIO_MAX, 'ratio') });
    },
  });
  return {
    about: `CPU time of ${workloads} on three Raft nodes, beside the last release`,
    sizes: { ...inner.sizes, rounds: ROUNDS },
    prepare: (run, sizes) => inner.prepare?.(withRelease(run), sizes),
    measure: (run, sizes) => inner.measure(withRelease(run), sizes),
  };
}
