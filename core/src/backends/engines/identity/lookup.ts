/** identity/lookup/entity and identity/lookup/group. */
import { identityLookupEntity, identityLookupGroup } from '@holdfast/api/endpoints/identity';
import { paceOf } from '../../../base/pace.ts';
import { badRequest } from '../../../base/refusal.ts';
import { entityByAliasId, entityByFactors, entityByName, getEntity } from '../../../model/identity/entity.ts';
import { getGroup, groupByAliasId, groupByFactors, groupByName } from '../../../model/identity/group.ts';
import { type Context, type Route, route } from '../../../model/logical/context.ts';
import { shownEntity, shownGroup } from './shown.ts';

export const lookupRoutes: readonly Route[] = [
  route(identityLookupEntity, {
    update: async ({ tx, env, fields }) => {
      const entity = await findBy(fields, {
        id: (id) => getEntity(tx, id),
        name: (name) => entityByName(tx, name),
        aliasId: (id) => entityByAliasId(tx, id),
        factors: (accessor, name) => entityByFactors(tx, accessor, name),
      });
      return entity === undefined ? {} : shownEntity(tx, entity, paceOf(env));
    },
  }),
  route(identityLookupGroup, {
    update: async ({ tx, env, fields }) => {
      const group = await findBy(fields, {
        id: (id) => getGroup(tx, id, paceOf(env)),
        name: (name) => groupByName(tx, name, paceOf(env)),
        aliasId: (id) => groupByAliasId(tx, id),
        factors: (accessor, name) => groupByFactors(tx, accessor, name),
      });
      return group === undefined ? {} : shownGroup(tx, group, paceOf(env));
    },
  }),
];

type Finders<T> = Readonly<
  Record<'id' | 'name' | 'aliasId', (value: string) => T> & { factors: (accessor: string, name: string) => T }
>;

/** Calls the finder for the request's lookup criterion. Throws Refusal 400 unless there is exactly one. */
function findBy<T>(fields: Context<typeof identityLookupEntity>['fields'], finders: Finders<T>): T {
  const { alias_name: name, alias_mount_accessor: accessor } = fields;
  const single = (
    [
      ['id', fields.id],
      ['name', fields.name],
      ['aliasId', fields.alias_id],
    ] as const
  ).flatMap(([by, value]) => (value === undefined ? [] : [{ by, value }]));
  const byAlias = name !== undefined || accessor !== undefined;
  const count = single.length + (byAlias ? 1 : 0);
  if (count > 1) throw badRequest('query parameter conflict; please supply distinct set of query parameters');
  const [first] = single;
  if (first !== undefined) return finders[first.by](first.value);
  if (!byAlias) throw badRequest('query parameter not supplied');
  if (name === undefined || accessor === undefined) {
    throw badRequest("both 'alias_name' and 'alias_mount_accessor' needs to be set");
  }
  return finders.factors(accessor, name);
}
