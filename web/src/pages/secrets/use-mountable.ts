import { sysPluginsCatalog } from '@holdfast/api/endpoints/sys-plugins-catalog';
import { useRead } from '../../api/use-read.ts';
import { inOrder, knownTypes } from '../../mount-types.ts';

/** Types of secrets engines or auth methods that this server can mount; the known ones while it does not tell. */
export function useMountable(kind: 'auth' | 'secret'): readonly string[] {
  const { answer } = useRead(sysPluginsCatalog);
  const listed = answer?.data[kind];
  // openldap is another name of ldap.
  return Array.isArray(listed)
    ? inOrder(
        listed.map(String).filter((name) => name !== 'openldap'),
        kind,
      )
    : knownTypes(kind);
}
