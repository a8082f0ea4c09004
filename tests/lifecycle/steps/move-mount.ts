/** Moves a KV mount to a new path. */
import type { Step } from '../step.ts';

export const moveMount: Step = {
  name: 'move-mount',
  onRelease: true,
  async run({ primary, clients }, random) {
    const server = random.pick(primary.servers);
    const to = clients.newName('moved');
    await server.must('POST', 'sys/remount', { from: clients.movingPath, to });
    clients.movingPath = to;
    await clients.verify(
      server,
      clients.model.all().filter((one) => one.kind === 'secret' && one.mount === 'moving'),
    );
  },
};
