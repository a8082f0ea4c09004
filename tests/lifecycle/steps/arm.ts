/** Turns automatic failover on, by way of `off`, `observe` or a pause. It stays on during later steps. */
import { AUTO_FAILOVER, configure, TIMING, untilReported } from '../auto-failover.ts';
import type { Step } from '../step.ts';

export const arm: Step = {
  name: 'arm',
  obstacle: ({ hasSecondary }) => !hasSecondary && 'there is no DR secondary',
  effect: () => ({ isAutomatic: true }),
  async run(deployment, random) {
    const mode = random.pick(['off', 'observe', 'on'] as const);
    const server = random.pick(deployment.primary.servers);
    const paused = mode === 'on';
    await configure(deployment, { ...TIMING, mode, max_loss: random.pick([0, 10]) });
    if (paused) await server.must('POST', `${AUTO_FAILOVER}/pause`);
    await untilReported(deployment, { mode, paused, armed: false });
    if (paused) await server.must('POST', `${AUTO_FAILOVER}/resume`);
    else await configure(deployment, { mode: 'on' });
  },
};
