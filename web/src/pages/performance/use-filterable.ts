/** The mounts and namespaces that a filter can name, each with its type. */
import { sysInternalUiMounts } from '@holdfast/api/endpoints/sys-internal';
import { useNamespaces } from '../../api/use-namespaces.ts';
import { useRead } from '../../api/use-read.ts';
import { isBuiltIn, mountTypeLabel, parseMounts } from '../secrets/mounts.ts';

export function useFilterable() {
  const { answer, error, loading } = useRead(sysInternalUiMounts);
  const { names, error: namespacesError, loading: isListing } = useNamespaces();
  const namespaces = names.map((name) => `${name}/`);
  const types = new Map(
    [
      ...parseMounts(answer?.data['secret']),
      ...parseMounts(answer?.data['auth']).map((mount) => ({ ...mount, path: `auth/${mount.path}` })),
    ]
      .filter(({ local, type }) => !local && !isBuiltIn(type))
      .map((mount) => [mount.path, mountTypeLabel(mount)]),
  );
  for (const path of namespaces) types.set(path, 'Namespace');
  return { types, namespaces, error, namespacesError, loading: loading || isListing };
}
