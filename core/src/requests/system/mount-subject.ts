/**
 * Finds the subject of a request below sys/: the mounts that it names. A performance secondary and its primary use it to decide
 * where the request runs: on the secondary if it is about a local mount, and otherwise on the primary.
 */

import type { Request } from '../../model/logical/request.ts';
import { LOCAL_SUBJECT, type Subject, subjectOfMounts } from '../../model/logical/subject.ts';
import { mountPath } from '../../model/mounts/mount-path.ts';
import { conflictingMount, findMount, type MountTable, mountAt } from '../../model/mounts/table.ts';
import type { ReadTx } from '../../storage/barrier/store.ts';

type Enabling = {
  readonly tx: ReadTx;
  readonly request: Request;
  readonly fields: { readonly path: string; readonly local: boolean | undefined };
};

/**
 * The subject of a request that enables or disables a mount. If a local mount is in the way of a shared one, the request is
 * refused here, where that mount is known.
 */
export function subjectInTable(table: MountTable): (call: Enabling) => Promise<Subject> {
  return async ({ tx, request, fields }) => {
    const path = mountPath(fields.path);
    if (request.operation !== 'update') return subjectOfMounts(await mountAt(tx, table, path));
    return fields.local
      ? LOCAL_SUBJECT
      : subjectOfMounts(await conflictingMount(tx, { table, local: false }, path));
  };
}

/** Returns the subject for the mount that serves the request path `path`. */
export async function subjectAt(tx: ReadTx, path: string): Promise<Subject> {
  return subjectOfMounts((await findMount(tx, mountPath(path)))?.mount);
}

/** The subject of a request with a field `mount`. */
export function subjectOfField(call: {
  readonly tx: ReadTx;
  readonly fields: { readonly mount: string };
}): Promise<Subject> {
  return subjectAt(call.tx, call.fields.mount);
}
