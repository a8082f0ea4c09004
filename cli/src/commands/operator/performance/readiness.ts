import type { PerformanceReadiness } from '@holdfast/api/performance-readiness';
import { exactly } from '../../../arguments.ts';
import { command } from '../../../command.ts';
import { wrap } from '../../../output/wrap.ts';
import { checksText } from '../dr/responses.ts';
import { printTyped } from './print-typed.ts';

export const performanceReadiness = command({
  name: 'operator performance readiness',
  synopsis: 'Shows whether this cluster is healthy and can be promoted',
  help: `
Usage: {program} operator performance readiness [options]

  Runs the readiness checks of performance replication. Each reports "go"
  (pass), "warn" or "stop" (fail), with a reason and a remedy. A secondary
  also shows what a promotion may lose (RPO). Only a hardened listener
  requires a token. The exit code is 2 if a check fails.

      $ {program} operator performance readiness
`,
  output: ['format'],
  async run(call) {
    exactly(0, call.args);
    const { state } = await printTyped<PerformanceReadiness>(
      call,
      'Error reading the readiness',
      (await call.connect()).read('sys/replication/performance/verdict'),
      ({ summary, checks, loss }) => [
        wrap(summary),
        checksText(checks),
        loss !== null && !summary.includes(loss) && wrap(loss),
      ],
    );
    return state === 'stop' ? 2 : 0;
  },
});
