/**
 * Background work for local aliases, which belong to local auth mounts and are not shared with other clusters. A migration moves
 * them out of the shared entities, and a job removes those of deleted entities.
 */

import type { Slot } from '../../../base/memory.ts';
import { builtinUuidPrefix, parseBuiltinUuid } from '../../../base/namespace.ts';
import { entityOfToken, getEntity, saveEntity } from '../../../model/identity/entity.ts';
import { ENTITIES, LOCAL_ENTITIES } from '../../../model/identity/keys.ts';
import { dropLocalRow } from '../../../model/identity/local-aliases.ts';
import type { BackendJob, MigrationStep } from '../../../model/logical/backend.ts';
import { isDiscarded, retain, retainableOf, unlistRetained } from '../../../model/mounts/retained.ts';
import { hasTombstone } from '../../../model/mounts/tombstones.ts';
import { namespaceById } from '../../../model/namespaces/registry.ts';
import { loadProgress } from '../../../replication/performance/rows.ts';
import { inNamespace } from '../../../storage/barrier/namespace-view.ts';
import type { ReadTx, Tx } from '../../../storage/barrier/store.ts';
import { withLocalFlags } from './alias-mounts.ts';

const ENTITIES_PER_STEP_MAX = 64;
/** The pause between two steps of one pass over the rows, ms. */
const STEP_PAUSE_MS = 1000;

/**
 * The state of the job's pass over the local alias rows. `after` is the last entity ID checked. `discards` is true if the aliases
 * of absent entities are to be deleted, and `hasRetained` if this pass has kept some.
 */
const PASS: Slot<{ after: string; discards: boolean; hasRetained: boolean }> = {
  create: () => ({ after: '', discards: false, hasRetained: false }),
};

/**
 * Runs one step of the migration that moves local aliases out of shared entities. The cursor is the last entity ID. Outside the
 * root namespace, which is first, the UUID of the identity mount and a slash precede it.
 */
export async function moveLocalAliases(tx: Tx, cursor: string): Promise<MigrationStep> {
  const folder = cursor.slice(0, cursor.indexOf('/') + 1);
  const id = parseBuiltinUuid(folder.slice(0, -1))?.id;
  const namespace = id === undefined ? undefined : await namespaceById(tx, id);
  const step =
    folder === '' || namespace !== undefined
      ? await moveInNamespace(inNamespace(tx, namespace), cursor.slice(folder.length))
      : { moved: 0, cursor: undefined };
  if (step.cursor !== undefined) return { ...step, cursor: folder + step.cursor };
  const first = builtinUuidPrefix('identity');
  const [next] = await tx.list('shared/logical/', { after: folder || first, limit: 1 });
  return { ...step, cursor: next?.startsWith(first) && next.endsWith('/') ? next : undefined };
}

async function moveInNamespace(tx: Tx, after: string): Promise<MigrationStep> {
  const ids = await tx.list(ENTITIES, { after, limit: ENTITIES_PER_STEP_MAX });
  let moved = 0;
  for (const id of ids) {
    const entity = await getEntity(tx, id);
    const aliases = await withLocalFlags(tx, entity?.aliases ?? []);
    if (entity === undefined || !aliases.some(({ local }) => local)) continue;
    await saveEntity(tx, { ...entity, aliases }, entity);
    moved += 1;
  }
  return { moved, cursor: ids[ENTITIES_PER_STEP_MAX - 1] };
}

/**
 * Removes the local aliases of deleted entities, which are ignored until then. If an entity is absent without a record of its
 * deletion, its aliases are kept and listed as retained data, until an operator discards them. The job runs only in a performance
 * replication set.
 */
export const localAliasCleanup: BackendJob = {
  name: 'removal of the local aliases of deleted entities',
  intervalMs: 60_000,
  runs: 'in-set',
  async step({ mount, instance, env }) {
    const { store } = instance;
    const item = retainableOf('aliases', mount);
    const pass = instance.memory(PASS);
    if (pass.after === '') {
      pass.discards = await store.read((tx) => isDiscarded(tx, item));
      pass.hasRetained = false;
    }
    const page = { after: pass.after, limit: ENTITIES_PER_STEP_MAX };
    const ids = await store.read((tx) => tx.list(LOCAL_ENTITIES, page));
    for (const id of ids) {
      await store.transact(async (tx) => {
        if (!(await isAbsent(tx, id))) return;
        if (pass.discards || (await hasTombstone(tx, 'entity', id))) return void (await dropLocalRow(tx, id));
        await retain(tx, env, item);
        pass.hasRetained = true;
      });
    }
    pass.after = ids[ENTITIES_PER_STEP_MAX - 1] ?? '';
    if (pass.after !== '') return STEP_PAUSE_MS;
    if (!pass.hasRetained) await store.transact((tx) => unlistRetained(tx, item));
    return undefined;
  },
};

/** Whether this cluster lacks the entity. It is false during a resynchronization, when the entity may not have arrived yet. */
async function isAbsent(tx: ReadTx, id: string): Promise<boolean> {
  return (await entityOfToken(tx, id)) === undefined && !(await loadProgress(tx)).partial;
}
