/**
 * A rolling upgrade, the active node last. From the last release it moves one side of the DR pair to the build under test, secondaries
 * first. Otherwise the program stays the same, and autopilot sees a higher version.
 */
import type { Step } from '../step.ts';

export const upgrade: Step = {
  name: 'upgrade',
  onRelease: true,
  effect: ({ released }) => ({ released: Math.max(0, released - 1) }),
  async run(deployment, random) {
    const { primary, software } = deployment;
    const released = deployment.running().filter((cluster) => cluster.software.isReleased);
    const secondaries = released.filter((cluster) => cluster !== primary);
    if (secondaries.length > 0) await Promise.all(secondaries.map((cluster) => cluster.install(software)));
    else if (released.length > 0) await primary.install(software);
    else
      await deployment.onSome(random, (cluster) => {
        cluster.upgrades += 1;
        return cluster.install(software);
      });
  },
};
