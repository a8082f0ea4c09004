import { sysAuth } from '@holdfast/api/endpoints/sys-auth';
import { sysInternalUiMount, sysInternalUiMounts } from '@holdfast/api/endpoints/sys-internal';
import { sysMounts } from '@holdfast/api/endpoints/sys-mounts';
import { reaches } from '../../api/reach.ts';
import { hasStatus } from '../../api/server-error.ts';
import { useAcl } from '../../api/use-acl.ts';
import { useRead } from '../../api/use-read.ts';
import { type Mount, parseMount, parseMounts } from './mounts.ts';

/** The mount at `path`, or why it cannot be known. */
export function useMount(path: string): { readonly mount: Mount | undefined; readonly error: unknown } {
  const { answer, error } = useRead(sysInternalUiMount, { path });
  // The server describes a single mount only to a token with a rule inside it. After a 403, look for it in the list of mounts,
  // which a token that manages mounts can read.
  const isMethod = path.startsWith('auth/');
  const table = isMethod ? sysAuth : sysMounts;
  const mayReadTable = reaches(useAcl(), { path: `sys/${table.path}`, can: 'read' });
  const listing = useRead(mayReadTable ? table : sysInternalUiMounts, {}, { when: hasStatus(error, 403) });
  if (answer !== undefined) return { mount: parseMount(path, answer.data), error };
  const data = listing.answer?.data;
  const listed = parseMounts(mayReadTable ? data : data?.[isMethod ? 'auth' : 'secret']).find(
    (mount) => (isMethod ? `auth/${mount.path}` : mount.path) === path,
  );
  return { mount: listed && { ...listed, path }, error: listed || listing.loading ? undefined : error };
}
