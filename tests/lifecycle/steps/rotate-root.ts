/** The primary replaces its root key once or twice. The key shares stay valid. */
import { replaceRootKey } from '../root-key.ts';
import type { Step } from '../step.ts';

export const rotateRoot: Step = {
  name: 'rotate-root',
  async run(deployment, random) {
    await replaceRootKey(deployment, random, async (server) => {
      await server.must('POST', 'sys/rotate/root');
      if (random.chance(0.3)) await server.must('POST', 'sys/rotate/root');
    });
  },
};
