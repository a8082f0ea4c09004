/**
 * Names what the recovery of a whole mount does to the changes that followed the snapshot. It compares three values of each entry: that
 * of the snapshot, the last one, and the recovered one. So a rule that undoes a restriction is reported whether it means to or not.
 */

import { type Bytes, EMPTY } from '../../../base/bytes.ts';
import { sameJson } from '../../../base/json.ts';
import { namespacePath, relativeTo } from '../../../base/namespace.ts';
import { deniedByPolicy } from '../../../base/refusal.ts';
import { familyOf, type KeyClass } from '../../../model/logical/key-table.ts';
import { type RecoveringMount, type Remark, readByOthers } from '../../../model/logical/recovery.ts';
import { mountRequestPath } from '../../../model/mounts/mount.ts';
import { mayForbid } from '../../../model/policy/widening.ts';
import { parseJsonEntry } from '../../../storage/barrier/json-entry.ts';
import { keyTableOf } from '../storage-keys.ts';
import { carried, sameEntry } from './carried.ts';
import { type EntryChange, entryChanges } from './entry-changes.ts';
import { Permits } from './permits.ts';
import type { Run } from './task.ts';

/** The classes that decide who has access. */
export const GUARDING: readonly KeyClass[] = ['setting', 'grant', 'credential', 'key-material'];

/** Kinds that only restrict: their return gives nobody access. */
export const RESTRICTING: readonly string[] = ['quota', 'mfa-enforcement', 'mfa-method'];

export const RETURNS = 'It was deleted after the snapshot, and applies again.';
export const IS_SET_BACK = 'It was changed after the snapshot, and allows again what it allowed then.';

const ENDS = 'It was created after the snapshot and does not return, so what it restricted is allowed again.';
const ALL_RETURN = 'Later changes are unknown: all that it granted in the snapshot applies again.';

/** Refusal 403 when access would return at a path that the caller is denied, or may write only under constraints. */
export async function laterChanges(run: Run, at: RecoveringMount): Promise<readonly Required<Remark>[]> {
  const { core } = run;
  const { mount, later } = at;
  const { namespace } = mount;
  const permits = new Permits(core, run.caller);
  const table = keyTableOf(core.backends, mount);
  const changesOf = entryChanges(core, run.live, at.past.view, mount);
  const remarks: Required<Remark>[] = [];
  const add = async (
    { path, kind }: Pick<EntryChange, 'path' | 'kind'>,
    effect: Remark['effect'],
    reason: string,
  ) => {
    if (!(await permits.forbids({ namespace, path: relativeTo(namespace, path) }, [])))
      remarks.push({ path, kind, effect, reason });
    else if (effect === 'regains')
      throw deniedByPolicy(
        'it would undo a later change at a path that this token may not write: choose a later time',
      );
  };
  if (!later.isKnown)
    remarks.push({ path: mountRequestPath(mount), kind: 'mount', effect: 'regains', reason: ALL_RETURN });
  if (!sameJson(at.past.mount.config, run.history.lastOf(at.past.mount).config)) {
    const path = `${namespacePath(namespace)}sys/${mount.table}/${mount.path}tune`;
    await add({ path, kind: 'tune' }, 'regains', IS_SET_BACK);
  }
  for (const [key, writes] of later.writes) {
    await run.pace();
    const family = familyOf(table, key);
    if (family === undefined || !GUARDING.includes(family.class)) continue;
    const [past, last] = [await at.past.view.get(key), writes.at(-1)?.value];
    // The rule of another family stores these, and is named in their place.
    if (sameEntry(past, last) || family.carry === readByOthers) continue;
    const recovered = await carried(at, family, key);
    for (const one of sameEntry(recovered, last) ? [] : await changesOf(key, recovered, last)) {
      if (one.change === 'changed') await add(one, 'regains', IS_SET_BACK);
      else if (one.change === 'deleted') {
        if (!RESTRICTING.includes(one.kind)) await add(one, 'regains', RETURNS);
      } else if (past !== undefined) continue;
      else if (mayRestrict(one, last)) await add(one, 'regains', ENDS);
      else await add(one, 'newer', 'It was created after the snapshot, and does not return.');
    }
    for (const one of sameEntry(past, recovered) ? [] : await changesOf(key, past, recovered))
      if (one.change !== 'created')
        await add(one, 'kept', 'It was revoked, used or replaced later, and stays so.');
  }
  return remarks;
}

/** Of a new entry. One named `default` takes the place of a built-in one, which may allow more. */
function mayRestrict({ family, kind, path }: EntryChange, value: Bytes = EMPTY): boolean {
  if (family?.class === 'setting' || path.endsWith('/default')) return true;
  return kind === 'policy' && mayForbid(parseJsonEntry<{ readonly policy: string }>(value).policy);
}
