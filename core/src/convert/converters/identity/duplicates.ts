/** Bugs of older versions have left names and aliases that are equal, or differ only in case. In Holdfast each is unique. */
import { entityNameKey, factorKey, groupFactorKey, groupNameKey } from '../../../model/identity/keys.ts';
import { getPolicy, listPolicies } from '../../../model/policy/policies.ts';
import { getJson } from '../../../storage/barrier/json-entry.ts';
import type { Item } from '../../contract/converter.ts';
import { Unconvertible } from '../../source/storage.ts';

type Kind = 'entity' | 'group';
type Named = { readonly id: string; readonly name: string };

const KINDS = {
  entity: { nameKey: entityNameKey, factorKey, template: 'identity.entity.name' },
  group: { nameKey: groupNameKey, factorKey: groupFactorKey, template: 'identity.groups.' },
} as const;

const RESTRICTS = /"deny"|_parameters|_wrapping_ttl/;

/** A name that is taken gets the ID appended, as by Vault's own deduplication. */
export async function freeName(item: Item, kind: Kind, { id, name }: Named): Promise<string> {
  const { nameKey, template } = KINDS[kind];
  const rival = await getJson<string>(item.tx, nameKey(name));
  if (rival === undefined) return name;
  for (const policy of await listPolicies(item.tx)) {
    const text = (await getPolicy(item.tx, policy))?.text ?? '';
    if (text.includes(template) && RESTRICTS.test(text)) {
      throw new Unconvertible(
        `the ${kind} ${rival} has the same name, and the policy ${policy} may restrict by that name; rename one on the source server`,
      );
    }
  }
  item.note(
    `${kind}/id/${id}`,
    `its ID is appended to its name, because the ${kind} ${rival} has the same name`,
  );
  return `${name}-${id}`;
}

/** Whether the alias arrives. Of two rivals that merges.ts has left, the operator chooses, unless their mount is gone. */
export async function admitAlias(
  item: Item,
  kind: Kind,
  { id, name, mountAccessor }: Named & { readonly mountAccessor: string },
  hasMount: boolean,
): Promise<boolean> {
  const path = `${kind}-alias/id/${id}`;
  const rival = await getJson<string>(item.tx, KINDS[kind].factorKey(mountAccessor, name));
  if (rival !== undefined && !hasMount) return false;
  if (item.isExcluded(path)) {
    item.note(
      `${kind}-alias`,
      `a login under an excluded alias is no longer restricted by its ${kind}, nor by login MFA for it`,
    );
    return false;
  }
  return item.part(path, async () => {
    if (rival === undefined) return;
    throw new Unconvertible(
      `the ${kind} ${rival} has the same alias, ignoring case; remove one on the source server, or exclude one so that its logins go to the other ${kind}`,
    );
  });
}
