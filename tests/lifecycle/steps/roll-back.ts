/** Every upgraded cluster returns to the last release, one node at a time and the primary first. */
import type { Step } from '../step.ts';

export const rollBack: Step = {
  name: 'roll-back',
  onRelease: true,
  obstacle({ released, mayRollBack }, shape) {
    if (!shape.fromRelease) return 'no release has created the clusters';
    if (!mayRollBack) return 'a newer feature may be in use';
    return released === 2 && 'no cluster is upgraded';
  },
  effect: () => ({ released: 2 }),
  async run(deployment) {
    for (const cluster of deployment.running())
      if (!cluster.software.isReleased) await cluster.install(deployment.firstSoftware);
  },
};
