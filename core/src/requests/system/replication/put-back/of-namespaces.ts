/**
 * Put-back rules for the creation, change, lock and deletion of namespaces. A namespace is restored under its old ID, so that its
 * mounts can be put back too. `lost` is the stranded entry, and `here` this cluster's. `restrictions` lists how the lost write
 * takes access away.
 */

import type { Namespace } from '../../../../base/namespace.ts';
import { paceOf } from '../../../../base/pace.ts';
import { badRequest } from '../../../../base/refusal.ts';
import {
  copyRows,
  type LostRows,
  namedRows,
  type PutBack,
  type PutBackContext,
  type PutBackPlan,
  RESTRICTS,
  refused,
  versionsOf,
} from '../../../../model/logical/lost-writes.ts';
import { lockAtDeletion } from '../../../../model/mounts/recently-deleted.ts';
import {
  CHILDREN,
  type NamespaceEntry,
  nameOf,
  namespaceById,
  storeNamespace,
} from '../../../../model/namespaces/registry.ts';
import { parseJsonEntry } from '../../../../storage/barrier/json-entry.ts';
import { inNamespace } from '../../../../storage/barrier/namespace-view.ts';
import type { Tx } from '../../../../storage/barrier/store.ts';
import type { Core } from '../../../kernel/core.ts';
import { createNamespace, isIdFree } from '../../namespaces/create.ts';

const DELETES =
  'it deletes the namespace with all its data and revokes its tokens and leases, also what clients have made here since';
const STAYS_LOCKED = 'this cluster has changed it since the failover, and it keeps the lock that it has here';
const OTHER =
  'this cluster has created another namespace of that name: move its mounts away, also the local ones of other clusters, and delete it first';

/** Whether the plan conflicts because another namespace on this cluster has the same name. */
export function isNameTaken({ danger }: Pick<PutBackPlan, 'danger'>): boolean {
  return danger === OTHER;
}

/** Returns the API path that creates the namespace, relative to the root namespace. */
export function pathOfNamespace(namespace: Namespace): string {
  const name = nameOf(namespace);
  return `${namespace.path.slice(0, -name.length - 1)}sys/namespaces/${name}`;
}

async function entriesOf(at: PutBackContext, rows: LostRows) {
  const { key, lost, here } = await versionsOf<NamespaceEntry>(at, rows);
  if (lost !== undefined && !lost.isDeleting) return { lost, here, named: lost };
  // A deletion begins with a write of the entry. It does not concern a later namespace of that name.
  const first = at.firstVersions.get(key);
  const deleted = first ? parseJsonEntry<NamespaceEntry>(first) : lost;
  const isOther = deleted !== undefined && deleted.id !== here?.id && lost?.id !== here?.id;
  return { lost: undefined, here: isOther ? undefined : here, named: lost ?? here };
}

export function namespaceRule(core: Core): PutBack {
  return {
    ...namedRows('namespace', CHILDREN, 'namespaces/'),
    async locate(at, rows) {
      const { named } = await entriesOf(at, rows);
      return named === undefined ? 'namespaces' : `/${pathOfNamespace(named)}`;
    },
    async plan(at, rows) {
      const { lost, here, named } = await entriesOf(at, rows);
      const copy = { ...(await copyRows(at, rows)), name: named?.path };
      if (lost === undefined) {
        if (here === undefined || here.isDeleting) return { ...copy, action: 'delete', state: 'same' };
        const apply = () => storeNamespace(at.tx, { ...here, isDeleting: true });
        return { ...copy, action: 'delete', state: 'conflict', danger: DELETES, apply };
      }
      if (here === undefined) return { ...copy, apply: () => recreate(at.tx, core, lost) };
      if (here.id === lost.id && !here.isDeleting) {
        if (copy.state !== 'conflict' || here.lock === undefined) return copy;
        const apply = () => storeNamespace(at.tx, { ...lost, lock: here.lock });
        return { ...copy, danger: STAYS_LOCKED, apply };
      }
      return refused(
        copy,
        here.isDeleting ? 'this cluster is still deleting that namespace; try again' : OTHER,
      );
    },
    async restrictions(at, rows) {
      const { lost, here } = await entriesOf(at, rows);
      if (here === undefined || lost === undefined) return here === undefined ? [] : [RESTRICTS];
      if (here.id !== lost.id || lost.lock === undefined || here.lock !== undefined) return [];
      const lock = () => storeNamespace(at.tx, { ...here, lock: lost.lock });
      return [{ kind: 'namespace-lock', narrow: at.untouched ? lock : undefined }];
    },
  };
}

async function recreate(tx: Tx, core: Core, entry: NamespaceEntry): Promise<void> {
  const parent = entry.parentId === 'root' ? undefined : await namespaceById(tx, entry.parentId);
  if (entry.parentId !== 'root' && (parent === undefined || parent.isDeleting))
    throw badRequest('this cluster lacks its parent namespace: put that back first');
  if (!(await isIdFree(tx, entry)))
    throw badRequest('this cluster is still deleting the data of this namespace; try again');
  const lock = (await lockAtDeletion(tx, entry, paceOf(core.env))) ?? entry.lock;
  await createNamespace(inNamespace(tx, parent), core, lock ? { ...entry, lock } : entry);
}
