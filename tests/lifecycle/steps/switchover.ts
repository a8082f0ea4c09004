/** The clusters of the DR pair exchange their roles, and lose no write. */
import type { Shape } from '../shapes.ts';
import type { Situation, Step } from '../step.ts';

export function obstacleToTakeover({ hasSecondary }: Situation, shape: Shape): string | false {
  if (shape.smallSecondary) return 'the DR secondary has fewer nodes than the shape needs';
  return !hasSecondary && 'there is no DR secondary';
}

export const switchover: Step = {
  name: 'switchover',
  onRelease: true,
  obstacle: obstacleToTakeover,
  effect: ({ nodes, otherNodes }) => ({ nodes: otherNodes, otherNodes: nodes }),
  async run(deployment) {
    await deployment.workflow('switchover');
    deployment.swap();
    deployment.other.drToken = deployment.batchToken;
  },
};
