/**
 * Resolves duplicates when the identity store is converted from Vault or OpenBao. Bugs of older versions have left names and
 * aliases that are equal, or differ only in case. In Holdfast each must be unique. An alias that cannot be converted is closed:
 * it is reported, and the entity or auth mount through which it would grant access is disabled.
 */

import { getEntity, saveEntity } from '../../../model/identity/entity.ts';
import { entityNameKey, factorKey, groupFactorKey, groupNameKey } from '../../../model/identity/keys.ts';
import { getPolicy, listPolicies } from '../../../model/policy/policies.ts';
import { getJson } from '../../../storage/barrier/json-entry.ts';
import type { Item } from '../../contract/converter.ts';

type Kind = 'entity' | 'group';
type Named = { readonly id: string; readonly name: string };

const KINDS = {
  entity: { nameKey: entityNameKey, factorKey, template: 'identity.entity.name' },
  group: { nameKey: groupNameKey, factorKey: groupFactorKey, template: 'identity.groups.' },
} as const;

/** Matches the text of a policy that may deny or constrain something. */
export const RESTRICTS: RegExp = /"deny"|_parameters|_wrapping_ttl/;

/**
 * Returns a unique name: one that is taken gets the ID appended, as in Vault's own deduplication. `refuse` is called if that may
 * lift a restriction.
 */
export async function freeName(
  item: Item,
  kind: Kind,
  { id, name }: Named,
  refuse: (reason: string) => void,
): Promise<string> {
  const { nameKey, template } = KINDS[kind];
  const duplicateId = await getJson<string>(item.tx, nameKey(name));
  if (duplicateId === undefined) return name;
  for (const policy of await listPolicies(item.tx)) {
    const text = (await getPolicy(item.tx, policy))?.text ?? '';
    if (text.includes(template) && RESTRICTS.test(text)) {
      refuse(
        `the ${kind} ${duplicateId} has the same name, and the policy ${policy} may restrict by that name; rename one on the source server`,
      );
      return `${name}-${id}`;
    }
  }
  item.note(
    `${kind}/id/${id}`,
    `its ID is appended to its name, because the ${kind} ${duplicateId} has the same name`,
  );
  return `${name}-${id}`;
}

/**
 * Decides whether an alias is converted, and reports why not. Between two duplicates that `merges.ts` has not merged, the
 * operator must choose, unless their mount no longer exists.
 */
export async function admitAlias(
  item: Item,
  kind: Kind,
  { id, name, mountAccessor }: Named & { readonly mountAccessor: string },
  hasMount: boolean,
): Promise<boolean> {
  const path = `${kind}-alias/id/${id}`;
  const duplicateId = await getJson<string>(item.tx, KINDS[kind].factorKey(mountAccessor, name));
  if (duplicateId !== undefined && !hasMount) return false;
  if (item.isExcluded(path)) {
    item.note(
      `${kind}-alias`,
      `a login under an excluded alias is no longer restricted by its ${kind}, nor by login MFA for it`,
    );
    return false;
  }
  if (duplicateId === undefined) return item.part(path, async () => undefined);
  // Its logins would get the duplicate's rights, without its own restrictions.
  if (kind === 'entity') await disableEntity(item, duplicateId);
  item.close(
    path,
    `the ${kind} ${duplicateId} has the same alias, ignoring case; remove one on the source server, or exclude one so that its logins go to the other ${kind}`,
    kind === 'group' ? [mountAccessor] : [],
  );
  return false;
}

/** Disables an entity, as the substitute for a restriction that cannot be converted. */
export async function disableEntity(item: Item, id: string): Promise<void> {
  const entity = await getEntity(item.tx, id);
  if (entity === undefined || entity.disabled) return;
  await saveEntity(item.tx, { ...entity, disabled: true }, entity);
  item.note(`entity/id/${id}`, 'disabled while its name, alias, group or MFA secret cannot be converted');
}
