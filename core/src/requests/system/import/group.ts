/**
 * sys/import/group: imports an identity group from another server, with its ID and members. If the response has `complete:
 * false`, the request must be repeated to change the remaining members.
 */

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
import { idsWithout } from '../../../model/identity/id-lists.ts';
import { isSharded } from '../../../model/identity/member-shards.ts';
import { withSubject } from '../../../model/logical/context.ts';
import type { Tx } from '../../../storage/barrier/store.ts';
import { type SystemContext, systemRoute } from '../../kernel/core.ts';
import { aliasOf, identityOf } from './entity.ts';

/** The most members that one request adds or removes. Each takes two storage entries, and all must fit in one WAL entry. */
const MOVED_MAX = 1000;

export const groupRoute = withSubject(
  systemRoute(sysImportGroup, {
    async update({ tx, env, fields, caller, useFeature }) {
      const identity = identityOf(fields);
      const type = fields.type === 'external' ? 'external' : 'internal';
      const pace = paceOf(env);
      const before = await getGroup(tx, identity.id, pace);
      if (before !== undefined && before.type !== type) throw badRequest('group type cannot be changed');
      const present = before ? await memberEntityIds(tx, before) : [];
      const given = { entity: fields.member_entity_ids ?? [], group: fields.member_group_ids ?? [] };
      const resolved = await resolveMembers(tx, given, before, caller?.token, pace);
      if (type === 'external' && resolved.ancestorMembers)
        throw badRequest('an external group has no members from other namespaces');
      const extra = await idsWithout(present, resolved.memberEntityIds, pace);
      const missing = await idsWithout(resolved.memberEntityIds, present, pace);
      const differing = extra.length + missing.length;
      const moved = (await isSharded(tx, identity.id)) ? differing : Math.min(differing, MOVED_MAX);
      const left = extra.slice(0, moved);
      const joined = missing.slice(0, moved - left.length);
      const aliases =
        type === 'external' && fields.alias?.['id'] !== undefined ? [aliasOf(fields.alias)] : [];
      const [alias] = await withLocalFlags(tx, aliases);
      const group: Group = {
        ...identity,
        type,
        metadata: fields.metadata ?? null,
        policies: fields.policies ?? [],
        ...resolved,
        memberEntityIds: type === 'internal' ? await idsWithout(present.concat(joined), left, pace) : [],
        modifyIndex: 0,
        ...(alias && { alias }),
      };
      await saveGroup(tx, group, before, pace, { useFeature }, fields.modify_index);
      if (type === 'external') await moveExternal(tx, group.id, left, joined, pace);
      return { data: { complete: differing === moved } };
    },
  }),
  ({ tx, fields }: SystemContext<typeof sysImportGroup>) =>
    subjectOfAliases(tx, fields.alias?.['id'] === undefined ? [] : [aliasOf(fields.alias)]),
);

async function moveExternal(
  tx: Tx,
  groupId: string,
  left: readonly string[],
  joined: readonly string[],
  pace: Pace,
): Promise<void> {
  for (const id of left) leaveExternalGroup(tx, id, groupId);
  for (const id of joined) {
    if (await getEntity(tx, id)) joinExternalGroup(tx, id, groupId);
    else throw badRequest(`invalid entity ID "${id}"`);
    await pace();
  }
}
