/** Lost keys and rotations: without them, what clients encrypted in the loss window stays unreadable. */
import { badRequest } from '../../base/refusal.ts';
import { copyRows, type LostRows, type Mending, type PutBack, sameValue } from '../../logical/lost-writes.ts';

const BOTH_CHANGED =
  'both clusters changed this key: overwriting it would make what this cluster has encrypted unreadable';
const IN_USE = 'it destroys a key version that this cluster may have encrypted with since the failover';

export const transitPutBack: PutBack = {
  kind: 'key',
  pathOf(key) {
    const name = /^(?:policy|version)\/([^/]+)/.exec(key)?.[1];
    return name && `keys/${name}`;
  },
  async plan(at, rows) {
    const plan = await copyRows(at, rows);
    if (plan.state === 'conflict') return { ...plan, danger: BOTH_CHANGED, apply: refuse };
    if (!(await destroysVersion(at, rows))) return plan;
    return { ...plan, action: 'destroy', state: 'conflict', danger: IN_USE };
  },
};

/** An encryption writes nothing, so an untouched key may be in use. */
async function destroysVersion({ view }: Mending, rows: LostRows): Promise<boolean> {
  for (const [key, lost] of rows) {
    const here = key.startsWith('version/') ? await view.get(key) : undefined;
    if (here !== undefined && !sameValue(here, lost)) return true;
  }
  return false;
}

function refuse(): never {
  throw badRequest(BOTH_CHANGED);
}
