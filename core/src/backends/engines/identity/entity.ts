/** identity/entity, identity/entity/id, identity/entity/name and identity/entity/batch-delete. */

import {
  identityEntity,
  identityEntityBatchDelete,
  identityEntityId,
  identityEntityIds,
  identityEntityName,
  identityEntityNames,
} from '@holdfast/api/endpoints/identity';
import type { Env } from '../../../base/env.ts';
import { paceOf } from '../../../base/pace.ts';
import { badRequest, Refusal } from '../../../base/refusal.ts';
import {
  deleteEntity,
  type Entity,
  entityByName,
  getEntity,
  newEntity,
  saveEntity,
  unnamedEntity,
} from '../../../model/identity/entity.ts';
import { ENTITIES } from '../../../model/identity/keys.ts';
import { type Context, type Handler, type Route, route } from '../../../model/logical/context.ts';
import { endedItem, nothingEndedWarning } from '../../../model/logical/ended.ts';
import { withExternalCall } from '../../../model/logical/external-call.ts';
import { NO_CONTENT, type Response, warned } from '../../../model/logical/request.ts';
import type { ReadTx, Tx } from '../../../storage/barrier/store.ts';
import { pagedListHandler } from './listed.ts';
import { checkedMetadata } from './metadata.ts';
import { checkedId, checkedName } from './name.ts';
import { entityInfo, mountsOf, shownEntity } from './shown.ts';

const DELETED_AT_ONCE_MAX = 100;

/**
 * Deletes in batches, because thousands of entities do not fit into one WAL entry. Unknown IDs are skipped, so an interrupted
 * request can be repeated. `markEnded` records each deletion, so that a later put-back does not revive the entity.
 */
const batchDelete: Handler<typeof identityEntityBatchDelete> = withExternalCall({
  prepare: async ({ fields, mount, markEnded }) => {
    const { entity_ids: ids = [] } = fields;
    if (ids.length === 0) throw badRequest('missing entity ids to delete');
    return { ids: [...new Set(ids)], mount, markEnded };
  },
  call: async ({ ids, mount, markEnded }, { env, writeAll, signal }) => {
    const pace = paceOf(env);
    let count = DELETED_AT_ONCE_MAX;
    let unknown = 0;
    for (let at = 0; at < ids.length && !signal.aborted;) {
      const batch = ids.slice(at, at + count);
      try {
        unknown += await writeAll(async (tx) => {
          let missing = 0;
          for (const id of batch) {
            const entity = await getEntity(tx, id);
            if (entity === undefined) missing += 1;
            else await deleteEntity(tx, entity, paceOf(env));
            await markEnded(endedItem(mount, `entity/id/${id}`), tx);
            await pace();
          }
          return missing;
        });
        at += batch.length;
      } catch (failure) {
        // On 413 the batch's aliases and memberships are too many for one WAL entry, so halve it.
        if (!(failure instanceof Refusal && failure.status === 413) || batch.length === 1) throw failure;
        count = Math.ceil(batch.length / 2);
      }
    }
    return unknown;
  },
  handle: async (_call, unknown: number) =>
    warned(
      unknown === 0
        ? []
        : [`No entity was found for ${unknown} of the IDs. If you typed them, check them and the namespace.`],
    ),
});

export const entityRoutes: readonly Route[] = [
  route(identityEntity, {
    update: async ({ tx, env, fields }) => {
      if (fields.id !== undefined && fields.id !== '') return changeById(tx, env, fields.id, fields);
      const named = fields.name ? await entityByName(tx, fields.name) : undefined;
      return save(tx, env, named, fields);
    },
  }),
  route(identityEntityIds, {
    list: pagedListHandler(ENTITIES, async (tx, id) => {
      const entity = await getEntity(tx, id);
      return entity === undefined
        ? []
        : [{ key: id, info: entityInfo(await mountsOf(tx, entity.aliases), entity) }];
    }),
  }),
  route(identityEntityNames, {
    list: pagedListHandler(ENTITIES, async (tx, id) => {
      const entity = await getEntity(tx, id);
      return entity === undefined ? [] : [{ key: entity.name }];
    }),
  }),
  route(identityEntityId, {
    read: async ({ tx, env, fields }) => show(tx, env, await getEntity(tx, fields.id)),
    update: ({ tx, env, fields }) => changeById(tx, env, fields.id, fields),
    delete: async ({ env, tx, fields }) => remove(env, tx, await getEntity(tx, fields.id)),
  }),
  route(identityEntityName, {
    read: async ({ tx, env, fields }) => show(tx, env, await entityByName(tx, fields.name)),
    update: async ({ tx, env, fields }) =>
      save(tx, env, checkedId(await entityByName(tx, fields.name), fields.id), fields),
    delete: async ({ env, tx, fields }) => remove(env, tx, await entityByName(tx, fields.name)),
  }),
  route(identityEntityBatchDelete, { update: batchDelete }),
];

type Given = Omit<Context<typeof identityEntity>['fields'], 'id'>;

async function changeById(tx: Tx, env: Env, id: string, given: Given): Promise<Response> {
  const before = await getEntity(tx, id);
  if (before === undefined) throw badRequest('entity not found from id');
  return save(tx, env, before, given);
}

/** Creates an entity and returns it, or updates `before` and returns no data. */
async function save(tx: Tx, env: Env, before: Entity | undefined, given: Given): Promise<Response> {
  const base = before ?? (given.name ? newEntity(env) : await unnamedEntity(tx, env));
  const entity: Entity = {
    ...base,
    name: checkedName(given.name, base.name),
    metadata: checkedMetadata('entity', given.metadata, base.metadata),
    policies: given.policies ?? base.policies,
    disabled: given.disabled ?? base.disabled,
    lastUpdateTime: env.clock.now(),
  };
  await saveEntity(tx, entity, before);
  return before === undefined ? { data: { aliases: null, id: entity.id, name: entity.name } } : NO_CONTENT;
}

async function show(tx: ReadTx, env: Env, entity: Entity | undefined): Promise<Response> {
  return entity === undefined ? {} : shownEntity(tx, entity, paceOf(env));
}

async function remove(env: Env, tx: Tx, entity: Entity | undefined): Promise<Response> {
  if (entity === undefined) return warned([nothingEndedWarning('entity')]);
  await deleteEntity(tx, entity, paceOf(env));
  return NO_CONTENT;
}
