/** sys/import/entity: imports an entity and its aliases from another server, with their IDs and timestamps. */

import { sysImportEntity } from '@holdfast/api/endpoints/sys-import';
import { subjectOfAliases, withLocalFlags } from '../../../backends/engines/identity/alias-mounts.ts';
import { withTimeTexts } from '../../../base/as-migrated.ts';
import { badRequest } from '../../../base/refusal.ts';
import type { Alias } from '../../../model/identity/alias.ts';
import { type Entity, getEntity, saveEntity, sharedEntity } from '../../../model/identity/entity.ts';
import { withSubject } from '../../../model/logical/context.ts';
import { NO_CONTENT } from '../../../model/logical/request.ts';
import { type SystemContext, systemRoute } from '../../kernel/core.ts';
import { fieldsOf, idOf, timeOf } from './given.ts';

type Named = { readonly [name in 'id' | 'name' | 'creation_time' | 'last_update_time']: string | undefined };

const ALIASES_MAX = 1000;

export const entityRoute = withSubject(
  systemRoute(sysImportEntity, {
    async update({ tx, fields, request }) {
      const entity: Entity = {
        ...identityOf(fields),
        metadata: fields.metadata ?? null,
        policies: fields.policies ?? [],
        disabled: fields.disabled,
        aliases: await withLocalFlags(tx, aliasesOf(fields.aliases ?? [])),
        mergedEntityIds: (fields.merged_entity_ids ?? []).map(idOf),
      };
      // A performance secondary does not replace the local aliases of its primary.
      await saveEntity(tx, entity, await (request.forwarded ? sharedEntity : getEntity)(tx, entity.id));
      return NO_CONTENT;
    },
  }),
  ({ tx, fields }: SystemContext<typeof sysImportEntity>) =>
    subjectOfAliases(tx, aliasesOf(fields.aliases ?? [])),
);

/** Returns the fields common to entities, groups and aliases. */
export function identityOf(
  given: Named,
): Pick<Entity, 'id' | 'name' | 'creationTime' | 'lastUpdateTime' | 'asMigrated'> {
  if (!given.name) throw badRequest('missing name');
  return withTimeTexts(
    {
      id: idOf(given.id),
      name: given.name,
      creationTime: timeOf(given.creation_time) ?? 0,
      lastUpdateTime: timeOf(given.last_update_time) ?? 0,
    },
    { creationTime: given.creation_time, lastUpdateTime: given.last_update_time },
  );
}

/** Parses an alias in the form that the other server's API returns. */
export function aliasOf(shown: unknown): Alias {
  const given = fieldsOf('an alias', shown, {
    id: 'string',
    name: 'string',
    creation_time: 'string',
    last_update_time: 'string',
    mount_accessor: 'string',
    metadata: 'kvpairs',
    custom_metadata: 'kvpairs',
    local: 'bool',
    merged_from_canonical_ids: 'list',
  });
  return {
    ...identityOf(given),
    mountAccessor: idOf(given.mount_accessor),
    metadata: given.metadata ?? null,
    customMetadata: given.custom_metadata ?? null,
    local: given.local ?? false,
    mergedFromCanonicalIds: given.merged_from_canonical_ids ?? [],
  };
}

function aliasesOf(shown: unknown): readonly Alias[] {
  if (!Array.isArray(shown) || shown.length > ALIASES_MAX)
    throw badRequest(`aliases must be a list of at most ${ALIASES_MAX}`);
  const aliases = shown.map(aliasOf);
  if (new Set(aliases.map((alias) => alias.mountAccessor)).size < aliases.length) {
    throw badRequest('the entity has two aliases at one auth method; delete one on the source server');
  }
  return aliases;
}
