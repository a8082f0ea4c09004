/**
 * Puts back connections and static roles that a failover lost. Each is a stored document with a password. The external system has
 * the password that either cluster set last, so the newer one is kept. The engine verifies a password that is put back, as it
 * does after every failover.
 */

import type { Bytes } from '../../base/bytes.ts';
import { badRequest } from '../../base/refusal.ts';
import {
  copyRows,
  type LostRows,
  onlyRow,
  type PutBack,
  type PutBackContext,
  type PutBackPlan,
  RESTRICTS,
} from '../../model/logical/lost-writes.ts';
import { parseJsonEntry } from '../../storage/barrier/json-entry.ts';
import { AT_ONCE, setPlan, type Task } from './agenda.ts';
import { getPassword, type Password, putPassword } from './password.ts';
import { ensureSeed, SEED } from './seed.ts';

/** A connection or a static role: a document, and the password of its user. */
type Holder = {
  readonly kind: string;
  readonly task: 'root' | 'static';
  /** The storage prefix of the documents. */
  readonly stored: string;
  readonly path: (name: string) => string;
  readonly rotationPath: (name: string) => string;
  /** Prepares for the lost document, or deletes the current one. Returns true if it names a different user from the current one. */
  readonly replace: (at: PutBackContext, name: string, lost: Bytes | undefined) => Promise<boolean>;
};

/**
 * Adopts the lost seed, the mount's secret from which user names and passwords derive. A seed that this cluster has generated
 * since is in use, and is kept.
 */
export async function adoptSeed({ view, env, related }: PutBackContext): Promise<void> {
  const seed = related.get(SEED);
  if (seed !== undefined && (await view.get(SEED)) === undefined) view.put(SEED, seed);
  await ensureSeed(view, env.entropy);
}

/**
 * Returns the put-back rule for one kind of document with a password. A lost write to a document that still exists here may have
 * removed access. `restrictions` then reports the whole write.
 */
export function passwordPutBack(holder: Holder): PutBack {
  const { kind, task, stored, path, rotationPath } = holder;
  const nameOf = (key: string) => {
    const prefix = [stored, `password/${task}/`].find((one) => key.startsWith(one));
    return prefix && key.slice(prefix.length);
  };
  const nameIn = (rows: LostRows) => nameOf(onlyRow(rows)[0]) ?? '';
  return {
    kind,
    needs: [SEED],
    withMount: true,
    pathOf(key) {
      const name = nameOf(key);
      return name && path(name);
    },
    locate: async (_at, rows) => (rows.has(stored + nameIn(rows)) ? path : rotationPath)(nameIn(rows)),
    plan: (at, rows) => planOf(at, rows, holder, nameIn(rows)),
    otherwise: 'These are passwords of connections or static roles that this cluster has deleted.',
    restrictions: async ({ view }, rows) =>
      rows.has(stored + nameIn(rows)) && (await view.get(stored + nameIn(rows))) !== undefined
        ? [RESTRICTS]
        : [],
  };
}

/**
 * Plans the put-back of one document and its password. `rows` are the lost storage entries, and `at.touched` has the keys that
 * this cluster has written since the failover.
 */
async function planOf(
  at: PutBackContext,
  rows: LostRows,
  holder: Holder,
  name: string,
): Promise<PutBackPlan | undefined> {
  const { view } = at;
  const key = holder.stored + name;
  const task: Task = `${holder.task}/${name}`;
  const row = rows.get(`password/${task}`);
  const lost = row && parseJsonEntry<Password>(row);
  const here = await getPassword(view, task);
  const isNewer =
    lost !== undefined &&
    lost.current !== here?.current &&
    (!at.touched.has(`password/${task}`) || lost.time > (here?.time ?? 0));
  const takePassword = async (isDue: boolean) => {
    if (lost !== undefined && isDue)
      putPassword(view, task, { ...lost, epoch: '' }, lost.current !== here?.current);
    await setPlan(view, task, AT_ONCE);
  };
  if (!rows.has(key)) {
    if ((await view.get(key)) === undefined) return undefined;
    return { action: 'write', state: isNewer ? 'ready' : 'same', apply: () => takePassword(true) };
  }
  const document = rows.get(key);
  const copy = await copyRows({ view, untouched: !at.touched.has(key) }, new Map([[key, document]]));
  return {
    ...copy,
    ...(copy.state === 'same' && document !== undefined && isNewer && { state: 'ready' }),
    async apply() {
      const isOtherUser = await holder.replace(at, name, document);
      await copy.apply();
      if (document === undefined) return;
      if (lost === undefined && here === undefined)
        throw badRequest(
          'this cluster has deleted it with its password, which the stranded set lacks: write it again',
        );
      await takePassword(isNewer || isOtherUser || here === undefined);
    },
  };
}
