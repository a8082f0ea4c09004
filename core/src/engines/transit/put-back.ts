/** Lost keys and rotations: without them, what clients encrypted in the loss window stays unreadable. */
import { badRequest } from '../../base/refusal.ts';
import { copyRows, type PutBack } from '../../logical/lost-writes.ts';

export const transitPutBack: PutBack = {
  kind: 'key',
  pathOf(key) {
    const name = /^(?:policy|version)\/([^/]+)/.exec(key)?.[1];
    return name && `keys/${name}`;
  },
  async plan(at, rows) {
    const plan = await copyRows(at, rows);
    return plan.state === 'conflict' ? { ...plan, apply: refuse } : plan;
  },
};

function refuse(): never {
  throw badRequest(
    'both clusters changed this key: overwriting it would make what this cluster has encrypted unreadable',
  );
}
