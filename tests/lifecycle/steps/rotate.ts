/** The primary rotates its encryption key. */
import assert from 'node:assert/strict';
import type { Step } from '../step.ts';

export const rotate: Step = {
  name: 'rotate',
  onRelease: true,
  async run({ primary }, random) {
    const server = random.pick(primary.servers);
    const term = async () => (await server.read('sys/key-status')).term;
    const before = await term();
    await server.must('POST', 'sys/rotate');
    assert.ok((await term()) > before, 'the key term did not increase');
  },
};
