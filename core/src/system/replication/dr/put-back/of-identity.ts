/** Lost entities and groups, with their ids. They are stored as a client's would be, which checks names, aliases and members. */

import { getJson } from '../../../../barrier/json-entry.ts';
import type { Tx } from '../../../../barrier/store.ts';
import { text } from '../../../../base/bytes.ts';
import { type Pace, paceOf } from '../../../../base/pace.ts';
import { deleteEntity, type Entity, entityByFactors, saveEntity } from '../../../../identity/entity.ts';
import { deleteGroup, type Group, saveGroup } from '../../../../identity/group.ts';
import { ENTITIES, GROUPS } from '../../../../identity/keys.ts';
import { namedRows, type PutBack } from '../../../../logical/lost-writes.ts';

type Members<T> = {
  readonly save: (tx: Tx, member: T, before: T | undefined, pace: Pace) => Promise<void>;
  readonly remove: (tx: Tx, member: T, pace: Pace) => Promise<void>;
  readonly hasSuccessor?: (tx: Tx, lost: T) => Promise<boolean>;
};

export const IDENTITY_PUT_BACK: readonly PutBack[] = [
  {
    ...namedRows('entity', ENTITIES, 'entity/id/'),
    plan: planOf({ save: saveEntity, remove: deleteEntity, hasSuccessor }),
  },
  { ...namedRows('group', GROUPS, 'group/id/'), plan: planOf({ save: saveGroup, remove: deleteGroup }) },
];

function planOf<T extends Entity | Group>(members: Members<T>): PutBack['plan'] {
  return async ({ tx, env, untouched }, rows) => {
    const [[key, stored] = ['']] = rows;
    const lost: T | undefined = stored && JSON.parse(text(stored));
    const here = await getJson<T>(tx, key);
    const same =
      contentOf(here) === contentOf(lost) || (!here && lost && (await members.hasSuccessor?.(tx, lost)));
    return {
      action: lost === undefined ? 'delete' : 'write',
      state: same ? 'same' : untouched ? 'ready' : 'conflict',
      name: (lost ?? here)?.name,
      apply: () =>
        lost ? members.save(tx, lost, here, paceOf(env)) : here && members.remove(tx, here, paceOf(env)),
    };
  };
}

/** Each cluster counts the changes of a group itself. */
function contentOf(member: Entity | Group | undefined): string | undefined {
  return member && JSON.stringify({ ...member, modifyIndex: 0 });
}

/** A first login made the entity, and the same user's next login has made its like here. */
async function hasSuccessor(
  tx: Tx,
  { aliases: [alias, second], policies, metadata, disabled }: Entity,
): Promise<boolean> {
  if (alias === undefined || second || policies.length > 0 || metadata || alias.customMetadata || disabled)
    return false;
  return (await entityByFactors(tx, alias.mountAccessor, alias.name)) !== undefined;
}
