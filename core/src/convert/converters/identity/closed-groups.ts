/**
 * Closes an identity group that cannot be fully converted from Vault or OpenBao, so that its members gain no access. A group may
 * restrict its members by its policies, its name, its parents and login enforcements. So closing it disables its members, and the
 * auth methods that could add more. That happens after all groups have been nested. The source packs its groups into 256 storage
 * entries, called buckets, and each `item` here is one bucket. `identityIn` returns the item bound to the identity store of a
 * given namespace, or undefined if that is not restored. `ancestorMembers` are a group's members from other namespaces.
 * `item.links` is temporary storage that later steps of the conversion read.
 */

import { namespaceId } from '../../../base/namespace.ts';
import { paceOf } from '../../../base/pace.ts';
import type { GroupMember } from '../../../model/identity/foreign-members.ts';
import { getGroup, memberEntityIds } from '../../../model/identity/group.ts';
import { getJson, putJson } from '../../../storage/barrier/json-entry.ts';
import type { Item } from '../../contract/converter.ts';
import { disableEntity } from './duplicates.ts';
import { identityIn } from './home.ts';

type Closing = {
  readonly reason: string;
  /** The mount accessor of its alias, which the converted group may lack. */
  readonly accessor?: string | undefined;
};

/** Marks a group in the item's bucket, so that `closeBucket` closes it. If a group is marked twice, the first reason is reported. */
export async function closeLater(item: Item, id: string, closing: Closing): Promise<void> {
  const key = folderOf(item) + id;
  putJson(item.links, key, { ...closing, ...(await getJson<Closing>(item.links, key)) });
}

/** Closes the groups of the item's storage bucket that `closeLater` has marked. */
export async function closeBucket(item: Item): Promise<void> {
  for (const id of await item.links.list(folderOf(item))) {
    const closing = await getJson<Closing>(item.links, folderOf(item) + id);
    if (closing === undefined) continue;
    const accessors = await disableMembers(item, id);
    item.close(`group/id/${id}`, closing.reason, accessors.concat(closing.accessor ?? []));
  }
}

/** Disables a member entity that belongs to another namespace. */
export async function disableForeign(item: Item, { namespaceId: from, id }: GroupMember): Promise<void> {
  const identityStore = identityIn(item, from);
  if (identityStore) await disableEntity(identityStore, id);
}

/** Disables a group's members, and those of its member groups at any depth. Returns the accessors of their aliases. */
async function disableMembers(item: Item, groupId: string): Promise<readonly string[]> {
  const pace = paceOf(item.env);
  const accessors = new Set<string>();
  // The loop visits each key once, also those that it adds.
  const groups = new Map<string, readonly [from: string, id: string]>();
  const add = (from: string, id: string) => groups.set(`${from}/${id}`, [from, id]);
  add(namespaceId(item.tx.namespace), groupId);
  for (const [from, id] of groups.values()) {
    const identityStore = identityIn(item, from);
    const group = identityStore && (await getGroup(identityStore.tx, id, pace));
    if (identityStore === undefined || group === undefined) continue;
    if (group.alias) accessors.add(group.alias.mountAccessor);
    for (const child of group.memberGroupIds) add(from, child);
    for (const member of group.ancestorMembers ?? []) {
      if (member.kind === 'group') add(member.namespaceId, member.id);
      else await disableForeign(item, member);
    }
    for (const entityId of await memberEntityIds(identityStore.tx, group)) {
      await disableEntity(identityStore, entityId);
      await pace();
    }
    await pace();
  }
  return [...accessors];
}

function folderOf({ mount, name }: Item): string {
  return `identity/closed-group/${mount.uuid}/${name}/`;
}
