/** sys/import/group. */

import { sysImportGroup } from '@holdfast/api/endpoints/sys-import';
import { subjectOfAliases, withLocalFlags } from '../../../backends/engines/identity/alias-mounts.ts';
import { type Pace, paceOf } from '../../../base/pace.ts';
import { badRequest } from '../../../base/refusal.ts';
import { getEntity } from '../../../model/identity/entity.ts';
import { resolveMembers } from '../../../model/identity/foreign-members.ts';
import {
  type Group,
  getGroup,
  joinExternalGroup,
  leaveExternalGroup,
  memberEntityIds,
  saveGroup,
} from '../../../model/identity/group.ts';
import { withSubject } from '../../../model/logical/context.ts';
import type { Tx } from '../../../storage/barrier/store.ts';
import { type SystemContext, systemRoute } from '../../kernel/core.ts';
import { aliasOf, identityOf } from './entity.ts';

/** Two rows each, so that one record holds them. */
const MOVED_MAX = 1000;

export const groupRoute = withSubject(
  systemRoute(sysImportGroup, {
    async update({ tx, env, fields, caller, useFeature }) {
      const identity = identityOf(fields);
      const type = fields.type === 'external' ? 'external' : 'internal';
      const before = await getGroup(tx, identity.id);
      if (before !== undefined && before.type !== type) throw badRequest('group type cannot be changed');
      const present = new Set(before && (await memberEntityIds(tx, before)));
      const given = { entity: fields.member_entity_ids ?? [], group: fields.member_group_ids ?? [] };
      const resolved = await resolveMembers(tx, given, before, caller?.token, paceOf(env));
      if (type === 'external' && resolved.ancestorMembers)
        throw badRequest('an external group has no members from other namespaces');
      const wanted = new Set(resolved.memberEntityIds);
      const differing = [...new Set([...present, ...wanted])].filter(
        (id) => present.has(id) !== wanted.has(id),
      );
      const moved = new Set(differing.slice(0, MOVED_MAX));
      const members = [...new Set([...wanted, ...present])].filter((id) => present.has(id) !== moved.has(id));
      const aliases =
        type === 'external' && fields.alias?.['id'] !== undefined ? [aliasOf(fields.alias)] : [];
      const [alias] = await withLocalFlags(tx, aliases);
      if (alias?.local) await useFeature('group-aliases-local');
      const group: Group = {
        ...identity,
        type,
        metadata: fields.metadata ?? null,
        policies: fields.policies ?? [],
        ...resolved,
        memberEntityIds: type === 'internal' ? members : [],
        modifyIndex: 0,
        ...(alias && { alias }),
      };
      await saveGroup(tx, group, before, paceOf(env));
      if (type === 'external') await moveExternal(tx, group.id, moved, present, paceOf(env));
      return { data: { complete: differing.length === moved.size } };
    },
  }),
  ({ tx, fields }: SystemContext<typeof sysImportGroup>) =>
    subjectOfAliases(tx, fields.alias?.['id'] === undefined ? [] : [aliasOf(fields.alias)]),
);

async function moveExternal(
  tx: Tx,
  groupId: string,
  moved: ReadonlySet<string>,
  present: ReadonlySet<string>,
  pace: Pace,
): Promise<void> {
  for (const id of moved) {
    if (present.has(id)) leaveExternalGroup(tx, id, groupId);
    else if (await getEntity(tx, id)) joinExternalGroup(tx, id, groupId);
    else throw badRequest(`invalid entity ID "${id}"`);
    await pace();
  }
}
