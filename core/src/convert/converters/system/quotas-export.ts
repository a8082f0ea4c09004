/**
 * Exports quotas to Vault or OpenBao (the target). Both products have only rate limits, by client address, and only the root
 * namespace owns any.
 */

import { uuid } from '../../../base/ids.ts';
import { namespaceId, namespacePath } from '../../../base/namespace.ts';
import { pathInNamespace } from '../../../model/mounts/mount.ts';
import { isInheritable } from '../../../model/mounts/quota-index.ts';
import {
  CONFIG,
  listQuotas,
  type QuotaConfig,
  quotaFolder,
  quotaKey,
  type RateLimit,
} from '../../../model/mounts/quotas.ts';
import { WITH_CASELESS_NAMES } from '../../../model/policy/differences.ts';
import { CONFIG_FIELDS } from '../../../requests/system/quotas/config.ts';
import { RATE_FIELDS } from '../../../requests/system/quotas/rate-limit.ts';
import type { ExportItem, ExportSection } from '../../contract/exporter.ts';
import { decisionsOf, fieldsOf } from '../../contract/fields.ts';
import { Unconvertible } from '../../source/storage.ts';
import { HAS_EXEMPT_PATHS } from './quotas.ts';

export const QUOTA_EXPORTS: readonly ExportSection[] = [false, true].flatMap((isLocal): ExportSection[] => [
  { keys: quotaFolder('rate-limit', isLocal), path: pathOf, export: exportRateLimit, ifLeftOut: 'nothing' },
  {
    keys: quotaFolder('lease-count', isLocal),
    export: async (item) =>
      item.report(
        'loss',
        'not exported: the target has no lease count quotas',
        `quotas/lease-count/${item.name}`,
      ),
    ifLeftOut: 'nothing',
  },
]);

export const QUOTA_CONFIG_EXPORT: ExportSection = {
  keys: CONFIG,
  path: () => 'quotas/config',
  export: exportConfig,
  ifLeftOut: 'nothing',
};

function pathOf(name: string): string {
  return `quotas/rate-limit/${name}`;
}

async function exportConfig(item: ExportItem): Promise<void> {
  const config = item.json<QuotaConfig>();
  const isVault = item.target.product === 'vault';
  // The target treats these characters as a wildcard and an exception. Here such a path exempts nothing.
  const literal = (paths: readonly string[] = []) => paths.filter((path) => !/^!|\*$/.test(path));
  const absoluteExemptPaths = isVault ? literal(config.absoluteExemptPaths) : undefined;
  const exported = { ...config, exemptPaths: literal(config.exemptPaths), absoluteExemptPaths };
  item.put('sys/quotas/config', fieldsOf(exported, decisionsOf(CONFIG_FIELDS)));
  item.put(HAS_EXEMPT_PATHS, 'true');
  if (!isVault && config.absoluteExemptPaths?.length)
    item.report(
      'loss',
      'OpenBao has no absolute_rate_limit_exempt_paths, so rate limits apply to these paths',
    );
  const paths = [...config.exemptPaths, ...(config.absoluteExemptPaths ?? [])];
  if (literal(paths).length === paths.length) item.verify('quotas/config');
  else
    item.report(
      'note',
      'exempt paths that begin with ! or end with * are removed: they exempt nothing in Holdfast',
    );
}

async function exportRateLimit(item: ExportItem): Promise<void> {
  const [limit, path] = [item.json<RateLimit>(), pathOf(item.name)];
  // The target applies only the most specific limit, so a tenant's would lift that of the root namespace.
  if (item.mount.entry.namespace !== undefined)
    throw new Unconvertible(
      'OpenBao has rate limits only in the root namespace: create it there, with the path of this namespace',
    );
  const applied = await item.once(
    'rate limits',
    async () => new Set((await listQuotas(item.tx, 'rate-limit')).map((one) => quotaKey('rate-limit', one))),
  );
  if (!applied.has(quotaKey('rate-limit', limit)))
    return item.report('note', 'not exported: it applies only on other clusters');
  if (!limit.isLocal && applied.has(quotaKey('rate-limit', { ...limit, isLocal: true })))
    throw new Unconvertible('a local rate limit has the same name: create one of them under another name');

  const home = item.namespaceOf(namespaceId(limit.namespace));
  const inside = limit.path.slice(namespacePath(limit.namespace).length);
  const mount = home && inside !== '' ? item.mountOf(inside, home) : undefined;
  if (home === undefined || (inside !== '' && mount?.exporter === undefined))
    return item.report('note', 'not exported: the mount or namespace that it limits is not exported');
  const mountPath = mount ? pathInNamespace(mount.entry) : '';
  const suffix = inside.slice(mountPath.length);
  if (WITH_CASELESS_NAMES.test(limit.path) && /\/[^*]/.test(suffix))
    item.report(
      'warning',
      'the target compares the path as it is sent, so a name in another letter case may escape this limit; limit the whole folder instead',
    );
  item.put(`sys/${path}`, {
    id: uuid(item.env.entropy),
    type: 'rate-limit',
    ...fieldsOf(limit, {
      name: 'name',
      namespace: (namespace) => ({ namespace_path: namespacePath(namespace) }),
      path: () => ({ mount_path: mountPath, path_suffix: suffix }),
      inheritable: () => ({ inheritable: isInheritable(limit) }),
      // The target compares it with the role's stored name, which built-in auth methods lowercase.
      role: (role = '') => ({ role: mount?.entry.plugin ? role : role.toLowerCase() }),
      rate: (rate) => ({ rate: Math.min(rate, limit.secondaryRate || rate) }),
      secondaryRate: { omitted: 'the lower of both rates applies' },
      groupBy: () => (item.target.product === 'vault' ? { group_by: 'ip' } : {}),
      ...decisionsOf(RATE_FIELDS),
      caselessIn: { omitted: 'for lease count quotas' },
      localMount: { omitted: 'the target is one cluster' },
      isLocal: { omitted: 'the target is one cluster' },
    }),
  });
  if (limit.groupBy === undefined) item.verify(path, { except: ['role'] });
  else
    item.report(
      'loss',
      'the target has no group_by: it allows each client address the lower of rate and secondary_rate',
    );
}
