/**
 * The values that policy templates read from entity aliases. A templated rule is skipped for an alias that lacks its value, and
 * that rule may be a denial. So a setting that fills such a value is a restriction.
 */
import { paceOf } from '../../../base/pace.ts';
import { POLICY_PREFIX, type PolicyEntry } from '../../../model/policy/policies.ts';
import { getJson } from '../../../storage/barrier/json-entry.ts';
import { eachKey } from '../../../storage/barrier/listing.ts';
import type { ExportedMount, ExportItem } from '../../contract/exporter.ts';

const PAGE_KEYS = 64;
const ALIAS_TEMPLATE = /identity\.entity\.aliases\.([^.\s]+)\.([^\s}]+)/g;

/** Returns the alias fields, such as `metadata.team`, that the policies of all namespaces read for the item's mount. */
export async function aliasFieldsInPolicies(item: ExportItem): Promise<readonly string[]> {
  const systems = item.namespaces().flatMap((namespace) => item.mountOf('sys', namespace) ?? []);
  // One mount caches the result for all.
  const cacheOwner = await item.at(systems[0] ?? item.mount);
  const fields = await cacheOwner.once('alias fields in policies', () => fieldsByAccessor(item, systems));
  return [...(fields.get(item.mount.entry.accessor) ?? [])];
}

async function fieldsByAccessor(
  item: ExportItem,
  systems: readonly ExportedMount[],
): Promise<ReadonlyMap<string, ReadonlySet<string>>> {
  const fields = new Map<string, Set<string>>();
  const pace = paceOf(item.env);
  for (const system of systems) {
    const { tx } = await item.at(system);
    for await (const key of eachKey(tx, POLICY_PREFIX, PAGE_KEYS)) {
      const { policy = '' } = (await getJson<PolicyEntry>(tx, key)) ?? {};
      for (const [, accessor = '', field = ''] of policy.matchAll(ALIAS_TEMPLATE))
        fields.getOrInsertComputed(accessor, () => new Set()).add(field);
      await pace();
    }
  }
  return fields;
}
