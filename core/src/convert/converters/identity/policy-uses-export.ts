/**
 * For an export to Vault or OpenBao, collects how the policies of a namespace refer to its identity store. They are read once for
 * all its entities and groups.
 */
import { namespacePath } from '../../../base/namespace.ts';
import { paceOf } from '../../../base/pace.ts';
import { inAncestors } from '../../../model/namespaces/lineage.ts';
import { getPolicy, listPolicies } from '../../../model/policy/policies.ts';
import type { ReadTx } from '../../../storage/barrier/store.ts';
import type { ExportItem } from '../../contract/exporter.ts';
import { RESTRICTS } from './duplicates.ts';

type PolicyUses = {
  /** The names of the policies that deny or limit something. */
  readonly restricting: ReadonlySet<string>;
  /** The accessors of the mounts whose aliases a template reads. */
  readonly accessors: ReadonlySet<string>;
  /** The policies with a template that reads the metadata of an alias. */
  readonly byAliasMetadata: ReadonlySet<string>;
  /** A restricting policy with a template that reads groups. */
  readonly byGroups: string | undefined;
  /** Maps each UUID that a restricting policy names only without a namespace suffix to that policy. */
  readonly bareIds: ReadonlyMap<string, string>;
};

const ALIAS_TEMPLATE = /identity\.entity\.aliases\.([^.}]+)(\.metadata)?/g;
/** A dot that begins the field of a template is no suffix. */
const UUID = /([\da-f]{8}(?:-[\da-f]{4}){3}-[\da-f]{12})(\*|\.(?!(?:name|metadata)\b))?/g;

/** Returns the policy uses of the item's namespace. */
export function policyUsesOf(item: ExportItem): Promise<PolicyUses> {
  return usesIn(item, item.tx);
}

/** Reports policies that read alias metadata. The products differ there, and no entry of the target can change that. */
export async function noteAliasMetadata(item: ExportItem): Promise<void> {
  for (const name of (await policyUsesOf(item)).byAliasMetadata)
    item.report(
      'warning',
      "its template reads the metadata of an alias, which in the target is that of the alias's latest login: logins that share an alias, as the secret IDs of a role do, get each other's paths",
      `/${namespacePath(item.tx.namespace)}sys/policies/acl/${name}`,
    );
}

/**
 * Returns a policy that restricts by `id` without a namespace suffix, if any. The policies of ancestors count too, since they can
 * have paths in this namespace.
 */
export async function policyNaming(item: ExportItem, id: string): Promise<string | undefined> {
  const homes = await item.once('ancestors', async () => [item.tx, ...(await inAncestors(item.tx))]);
  for (const tx of homes) {
    const name = (await usesIn(item, tx)).bareIds.get(id);
    if (name !== undefined) return namespacePath(tx.namespace) + name;
  }
  return undefined;
}

/** Returns the item at the root namespace's identity store, where `once` caches a value for the whole cluster. */
export async function atRoot(item: ExportItem): Promise<ExportItem> {
  const mount = item.mountOf('identity', item.namespaceOf('root'));
  return mount === undefined || mount === item.mount ? item : item.at(mount);
}

async function usesIn(item: ExportItem, tx: ReadTx): Promise<PolicyUses> {
  return (await atRoot(item)).once(`policies of ${namespacePath(tx.namespace)}`, async () => {
    const pace = paceOf(item.env);
    const [restricting, accessors, bareIds] = [
      new Set<string>(),
      new Set<string>(),
      new Map<string, string>(),
    ];
    const byAliasMetadata = new Set<string>();
    let byGroups: string | undefined;
    for (const name of await listPolicies(tx)) {
      await pace();
      const text = (await getPolicy(tx, name))?.text ?? '';
      for (const [, accessor = '', metadata] of text.matchAll(ALIAS_TEMPLATE)) {
        accessors.add(accessor);
        if (metadata) byAliasMetadata.add(name);
      }
      if (!RESTRICTS.test(text)) continue;
      restricting.add(name);
      if (text.includes('identity.groups.')) byGroups ??= name;
      for (const [id, uses] of Map.groupBy(text.matchAll(UUID), ([, id = '']) => id))
        if (uses.every(([, , suffix]) => suffix === undefined)) bareIds.set(id, name);
    }
    return { restricting, accessors, byAliasMetadata, byGroups, bareIds };
  });
}
