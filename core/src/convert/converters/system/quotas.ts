/**
 * Converts rate limit quotas from Vault or OpenBao (the source). Its root namespace stores them all, also those for other
 * namespaces.
 */

import { namespacePath } from '../../../base/namespace.ts';
import { shownFields } from '../../../model/logical/field-table.ts';
import { pathInNamespace } from '../../../model/mounts/mount.ts';
import { quotaConfig } from '../../../model/mounts/quotas.ts';
import { CONFIG_FIELDS } from '../../../requests/system/quotas/config.ts';
import { RATE_FIELDS } from '../../../requests/system/quotas/rate-limit.ts';
import type { Item, Section } from '../../contract/converter.ts';
import { entryOf, requestOf } from '../../contract/fields.ts';
import { Unconvertible } from '../../source/storage.ts';
import { jsonOf } from '../../source/stored.ts';

/** Until it is true, the default exempt paths apply instead of the stored ones. */
export const HAS_EXEMPT_PATHS = 'sys/quotas/default_rate_limit_exempt_paths_toggle';

export const QUOTA_SECTIONS: readonly Section[] = [
  { entries: 'sys/quotas/config', path: 'quotas/config', convert: convertConfig },
  { entries: HAS_EXEMPT_PATHS, skipped: 'it is read with the quota configuration' },
  { entries: 'sys/quotas/rate-limit/', path: pathOf, convert: convertRateLimit },
];

function pathOf(name: string): string {
  return `quotas/rate-limit/${name}`;
}

async function convertConfig(item: Item): Promise<void> {
  const stored = item.stored();
  const toggle = await item.source.get(HAS_EXEMPT_PATHS);
  const config = entryOf(CONFIG_FIELDS, stored);
  if ([...config.exemptPaths, ...(config.absoluteExemptPaths ?? [])].some((path) => path.startsWith('!')))
    throw new Unconvertible('Holdfast does not support exceptions ("!") among the exempt paths');
  const { exemptPaths } = toggle && jsonOf(toggle) === true ? config : await quotaConfig(item.tx);
  const fields = shownFields(CONFIG_FIELDS, { ...config, exemptPaths });
  await item.write('quotas/config', { ...fields, ...stored.rest() });
}

async function convertRateLimit(item: Item): Promise<void> {
  const stored = item.stored().ignore('id', 'type', 'name');
  const [namespace, mount] = [stored.text('namespace_path').replace(/^root$/, ''), stored.text('mount_path')];
  const path = namespace + mount + stored.text('path_suffix');
  const body = {
    path,
    role: '',
    // A global quota covers every namespace, whatever it says.
    inheritable: stored.flag('inheritable') || path === '',
    ...requestOf(RATE_FIELDS, stored),
    ...stored.rest(),
  };
  // A remount leaves the former path in the stored quota, so the source loses such a limit at its next start too.
  if (!isConverted(item, namespace, mount))
    return item.note(
      pathOf(item.name),
      `not restored: it limits ${namespace + mount}, which was moved or is not restored`,
    );
  await item.write(pathOf(item.name), body);
}

function isConverted(item: Item, namespace: string, mount: string): boolean {
  const mounts = item.namespaces().find((one) => namespacePath(one.namespace) === namespace)?.mounts ?? [];
  return mounts.some(
    ({ entry, converter }) => converter && (mount === '' || pathInNamespace(entry) === mount),
  );
}
