/** The inverse of `policies.ts`. */
import { IMMUTABLE_POLICIES } from '../../../model/policy/names.ts';
import { POLICY_PREFIX, type PolicyEntry } from '../../../model/policy/policies.ts';
import type { ExportItem, ExportSection } from '../../contract/exporter.ts';

export const POLICY_EXPORTS: readonly ExportSection[] = [
  { keys: POLICY_PREFIX, export: exportAcl, ifLeftOut: 'everything' },
];

async function exportAcl(item: ExportItem): Promise<void> {
  const { name } = item;
  if (IMMUTABLE_POLICIES.has(name)) return;
  await item.part(`policies/acl/${name}`, async () => {
    const { policy } = item.json<PolicyEntry>();
    item.put(`sys/policy/${name}`, { Version: 2, Raw: policy, Templated: policy.includes('{{'), Type: 0 });
  });
}
