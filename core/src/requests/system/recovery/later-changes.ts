/**
 * Reports how the recovery of a whole mount affects the changes made after the snapshot. It compares three values of each entry:
 * the snapshot's, the last one written, and the one that the recovery would store. So a recovery rule that undoes a restriction
 * is reported even if that is unintended. A remark with the effect `regains` means that some access works again, `kept` that a
 * later revocation stays in force, and `newer` that something created later is not recovered. `past` is the snapshot, `later` has
 * the writes since, and a family is a group of storage keys that a backend declares.
 */

import { type Bytes, EMPTY } from '../../../base/bytes.ts';
import { sameJson } from '../../../base/json.ts';
import { namespacePath, relativeTo } from '../../../base/namespace.ts';
import { deniedByPolicy } from '../../../base/refusal.ts';
import { getEntity } from '../../../model/identity/entity.ts';
import { factorKey, mergedKey } from '../../../model/identity/keys.ts';
import { familyOf, type KeyClass, type KeyFamily } from '../../../model/logical/key-table.ts';
import {
  type MountRecoveryContext,
  type Remark,
  readByOthers,
  recoveredValue,
} from '../../../model/logical/recovery.ts';
import { isDeleted } from '../../../model/logical/restore.ts';
import { mountRequestPath } from '../../../model/mounts/mount.ts';
import { findMount } from '../../../model/mounts/table.ts';
import { childNamespace } from '../../../model/namespaces/registry.ts';
import { mayForbid } from '../../../model/policy/widening.ts';
import { getJson, parseJsonEntry } from '../../../storage/barrier/json-entry.ts';
import { PutBackRules } from '../replication/put-back/rules.ts';
import { keyTableOf } from '../storage-keys.ts';
import { keysBelow, ownerFor } from './comparison.ts';
import { type EntryChange, entryChanges, familiesOf, sameEntry } from './entry-changes.ts';
import { Permits } from './permits.ts';
import type { RecoveryRun } from './task.ts';

type Remarks = AsyncGenerator<Required<Remark>>;

/** The storage key classes that determine who has access. */
export const ACCESS_CLASSES: readonly KeyClass[] = ['setting', 'grant', 'credential', 'key-material'];

/** Kinds of items that only restrict access, so recovering one grants nothing. */
export const RESTRICTING_KINDS: readonly string[] = ['quota', 'mfa-enforcement', 'mfa-method'];

export const RETURNS = 'It was deleted after the snapshot, and applies again.';
export const STAYS_REVOKED = 'It was revoked, used or replaced later, and stays so.';
export const STAYS_DELETED =
  'Its deletion revoked it. To bring it back, name its path, or add -revive-credentials.';
export const IS_SET_BACK = 'It was changed after the snapshot, and allows again what it allowed then.';

const ENDS = 'It was created after the snapshot and does not return, so what it restricted is allowed again.';
const NEWER = 'It was created after the snapshot, and does not return.';
const UNNAMED = 'This concerns paths in it that this token may not see.';
const ALL_RETURN = 'Later changes are unknown: all that it granted in the snapshot applies again.';
const UNDONE = 'A restore undid a later change to it, which may have replaced its credential or revoked it.';
const MAY_BE_REPLACED =
  'It applies again as in the snapshot, with any credential that it had then. It may have been replaced or revoked since.';

/**
 * Maximum number of unverified paths listed for each mount, so that a large one leaves space in the report for the others of its
 * namespace.
 */
const UNVERIFIED_NAMED_MAX = 1000;

/**
 * Returns the report's remarks for a whole mount. Throws Refusal 403 if access would be restored at a path that the caller is
 * denied, or may write only under parameter constraints. If the mount is recovered under a new name, the caller needs the right
 * to write each such path, because the right to undo a deletion does not cover a copy.
 */
export async function laterChanges(
  run: RecoveryRun,
  at: MountRecoveryContext,
): Promise<readonly Required<Remark>[]> {
  const { mount, later } = at;
  const { namespace } = mount;
  const permits = new Permits(run.core, run.caller);
  const whole = { path: mountRequestPath(mount), kind: 'mount' };
  const isRenamed = whole.path !== mountRequestPath(at.past.mount);
  const grants = mount.type !== 'kv';
  const policyPath = (path: string) => ({ namespace, path: relativeTo(namespace, path) });
  const requireAccess = async (path: string) => {
    if (isRenamed ? !(await permits.mayWrite(policyPath(path))) : await permits.forbids(policyPath(path), []))
      throw deniedByPolicy(
        'it could undo a later change at a path that this token may not write: choose a later time',
      );
  };
  const remarks: Required<Remark>[] = [];
  if (grants && !later.isKnown) {
    remarks.push({ ...whole, effect: 'regains', reason: ALL_RETURN });
    if (!run.caller.acl.root) for await (const path of grantingPaths(run, at)) await requireAccess(path);
    let [named, unnamed] = [0, 0];
    for await (const { path, kind } of unverifiedEntries(run, at)) {
      if (
        named < UNVERIFIED_NAMED_MAX &&
        !(await permits.ruleFor(policyPath(path)))?.capabilities.has('deny')
      ) {
        remarks.push({ path, kind, effect: 'regains', reason: MAY_BE_REPLACED });
        named++;
      } else unnamed++;
    }
    const reason = `Not listed: ${unnamed} more of its credentials and grants, which may have been replaced since.`;
    if (unnamed > 0) remarks.push({ ...whole, effect: 'regains', reason });
  }
  for (const found of [
    accessChanges(run, at),
    undoneChanges(run, at),
    newerData(run, at),
    escapedEntities(run, at),
  ]) {
    for await (const { path, kind, effect, reason } of found) {
      if (effect === 'regains' && grants) await requireAccess(path);
      const rule = await permits.ruleFor(policyPath(path));
      const isNamed = effect === 'regains' || (rule !== undefined && !rule.capabilities.has('deny'));
      remarks.push(isNamed ? { path, kind, effect, reason } : { ...whole, effect, reason: UNNAMED });
    }
  }
  return remarks;
}

/** Whether a whole mount returns without this entry, because a later deletion has revoked it. */
export function staysDeleted(at: MountRecoveryContext, family: KeyFamily, key: string): boolean {
  return family.isLogin && !at.revives && isDeleted(at, key) && !at.later.writes.has(mergeMarkOf(key));
}

/** The key that exists if a login's entry was deleted by the merge of two entities, which revokes nothing. */
export function mergeMarkOf(key: string): string {
  return mergedKey(key.slice(key.lastIndexOf('/') + 1));
}

/** Reports later changes to the mount's settings, grants, credentials and keys, and whether the recovery keeps or undoes each. */
async function* accessChanges(run: RecoveryRun, at: MountRecoveryContext): Remarks {
  const { mount, later } = at;
  const table = keyTableOf(run.core.backends, mount);
  const changesOf = entryChanges(run.core, run.live, at.past.view, mount);
  if (!sameJson(at.past.mount.config, run.history.lastOf(at.past.mount).config)) {
    const path = `${namespacePath(mount.namespace)}sys/${mount.table}/${mount.path}tune`;
    yield { path, kind: 'tune', effect: 'regains', reason: IS_SET_BACK };
  }
  for (const [key, writes] of later.writes) {
    await run.pace();
    const family = familyOf(table, key);
    if (family === undefined || !ACCESS_CLASSES.includes(family.class)) continue;
    const [past, last] = [await at.past.view.get(key), writes.at(-1)?.value];
    // `readByOthers` marks keys that another family's rule stores. They are reported with that family.
    if (sameEntry(past, last) || family.recover === readByOthers) continue;
    if (staysDeleted(at, family, key)) {
      for (const one of await changesOf(key, past, undefined))
        yield { ...one, effect: 'kept', reason: STAYS_DELETED };
      continue;
    }
    const recovered = await recoveredValue(family.recover, at, key, past);
    for (const one of sameEntry(recovered, last) ? [] : await changesOf(key, recovered, last)) {
      // A quota returns with its last limits.
      if (one.change === 'changed' && one.kind !== 'quota')
        yield { ...one, effect: 'regains', reason: IS_SET_BACK };
      if (one.change === 'deleted' && !RESTRICTING_KINDS.includes(one.kind))
        yield { ...one, effect: 'regains', reason: RETURNS };
      if (one.change === 'created' && past === undefined)
        yield mayRestrict(one, last)
          ? { ...one, effect: 'regains', reason: ENDS }
          : { ...one, effect: 'newer', reason: NEWER };
    }
    for (const one of sameEntry(past, recovered) ? [] : await changesOf(key, past, recovered))
      if (one.change !== 'created') yield { ...one, effect: 'kept', reason: STAYS_REVOKED };
  }
}

/** Reports the entries whose later change a restore has undone. From a stranded set, a recovery takes only the revocations. */
async function* undoneChanges(run: RecoveryRun, at: MountRecoveryContext): Remarks {
  if (!at.later.isKnown) return;
  const table = keyTableOf(run.core.backends, at.mount);
  const changesOf = entryChanges(run.core, run.live, at.past.view, at.mount);
  for (const key of await run.history.undoneOf(at.past.mount)) {
    await run.pace();
    const [family, past] = [familyOf(table, key), await at.past.view.get(key)];
    if (family === undefined || !sameEntry(past, await recoveredValue(family.recover, at, key, past)))
      continue;
    for (const one of await changesOf(key, past, undefined))
      if (!RESTRICTING_KINDS.includes(one.kind)) yield { ...one, effect: 'regains', reason: UNDONE };
  }
}

/** Reports data that is newer than the snapshot: secrets, and the mounts and children of a namespace. */
async function* newerData(run: RecoveryRun, { mount, past, isCopy }: MountRecoveryContext): Remarks {
  const [rules, owner] = [new PutBackRules(run.core), ownerFor(run.core, mount)];
  for (const key of isCopy ? [] : run.history.namesOf(past.mount)) {
    await run.pace();
    if (mount.type !== 'system') {
      const { path } = rules.ruling({ owner, key, value: () => undefined });
      yield {
        path,
        kind: 'secret',
        effect: 'newer',
        reason: 'What was written to it after the snapshot does not return.',
      };
    } else if (
      !(await findMount(past.view, key)) &&
      !(await childNamespace(run.past, past.mount.namespace, key.slice(0, -1)))
    )
      yield { path: namespacePath(mount.namespace) + key, kind: 'mount', effect: 'newer', reason: NEWER };
  }
}

/** Reports disabled entities whose users could log in to a copy, because under another accessor every login gets a new entity. */
async function* escapedEntities({ pace }: RecoveryRun, { tx, mount, past }: MountRecoveryContext): Remarks {
  if (mount.table !== 'auth' || mount.accessor === past.mount.accessor) return;
  for await (const key of keysBelow(tx, factorKey(past.mount.accessor, ''))) {
    const entity = await getEntity(tx, (await getJson<string>(tx, key)) ?? '');
    const path = `${namespacePath(mount.namespace)}identity/entity/id/${entity?.id}`;
    if (entity?.disabled)
      yield {
        path,
        kind: 'entity',
        effect: 'regains',
        reason: 'It is disabled, but its user can log in to the copy.',
      };
    await pace();
  }
}

/**
 * Yields the entries that are recovered although their later writes are unknown, credentials first. The settings of an auth
 * method are included, because they hold the keys that it trusts.
 */
async function* unverifiedEntries(run: RecoveryRun, at: MountRecoveryContext): AsyncGenerator<EntryChange> {
  const { mount, past } = at;
  const changesOf = entryChanges(run.core, run.live, past.view, mount);
  const table = keyTableOf(run.core.backends, mount);
  const settings = mount.table === 'auth' ? (['setting'] as const) : [];
  const classes = ['credential', 'key-material', ...settings, 'grant'] as const;
  for (const family of classes.flatMap((one) => familiesOf(run.core, mount, [one]))) {
    for await (const key of keysBelow(past.view, family.keys)) {
      await run.pace();
      if (familyOf(table, key) !== family) continue;
      const recovered = await recoveredValue(family.recover, at, key, await past.view.get(key));
      const changes = await changesOf(key, recovered, undefined);
      yield* changes.filter(({ kind }) => !RESTRICTING_KINDS.includes(kind));
    }
  }
}

/** Yields the paths of the roles, users, policies and identities in the snapshot. */
async function* grantingPaths(
  run: RecoveryRun,
  { mount, past }: MountRecoveryContext,
): AsyncGenerator<string> {
  const changesOf = entryChanges(run.core, run.live, past.view, mount);
  for (const family of familiesOf(run.core, mount, mount.table === 'auth' ? ACCESS_CLASSES : ['grant'])) {
    // Skip families such as secret IDs, which are not recovered when their later writes are unknown.
    if (family.revokes) continue;
    for await (const key of keysBelow(past.view, family.keys)) {
      for (const { path } of await changesOf(key, await past.view.get(key), undefined)) yield path;
      await run.pace();
    }
  }
}

/** Whether a new entry may restrict access. One named `default` replaces a built-in one, which may allow more. */
function mayRestrict({ family, kind, path }: EntryChange, value: Bytes = EMPTY): boolean {
  if (family?.class === 'setting' || path.endsWith('/default')) return true;
  return kind === 'policy' && mayForbid(parseJsonEntry<{ readonly policy: string }>(value).policy);
}
