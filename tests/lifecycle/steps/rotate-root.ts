/** The primary replaces its root key once or twice. The key shares stay valid, unless a release made them and it asks for a rekey. */
import assert from 'node:assert/strict';
import { replaceRootKey, replaceShares } from '../root-key.ts';
import type { Step } from '../step.ts';

/** Earlier formats store no public key of the key shares. */
const FIRST_ROTATING_FORMAT = 4;

export const rotateRoot: Step = {
  name: 'rotate-root',
  async run(deployment, random) {
    const { primary, shape } = deployment;
    const active = await primary.active();
    const mayNeedRekey = (shape.release?.format ?? Infinity) < FIRST_ROTATING_FORMAT;
    await replaceRootKey(deployment, random, async (server) => {
      const { status, text } = await server.insist('POST', 'sys/rotate/root');
      if (mayNeedRekey && /needs a quorum/.test(text)) await replaceShares(primary, active);
      else assert.ok(status < 300, `${server.node.name} answers the rotation with ${status} ${text}`);
      if (random.chance(0.3)) await server.must('POST', 'sys/rotate/root');
    });
  },
};
