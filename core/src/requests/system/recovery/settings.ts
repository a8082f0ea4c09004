/**
 * Recovers a single setting or grant of a mount from a snapshot. One that has no recovery rule of its own is written by its
 * put-back rule. A key family is a group of storage keys that a backend declares; `past` is the value in the snapshot, and `here`
 * the live value.
 */

import { type Bytes, EMPTY, sameValue } from '../../../base/bytes.ts';
import { sameJson } from '../../../base/json.ts';
import type { KeyClass, KeyFamily } from '../../../model/logical/key-table.ts';
import { type Collection, type PutBack, RelatedRows } from '../../../model/logical/lost-writes.ts';
import {
  keptRemarks,
  lastStored,
  putBackContextFor,
  type Recoverable,
  type RecoveryContext,
  type RecoveryPlan,
  recoveredValue,
  requireSameName,
} from '../../../model/logical/recovery.ts';
import { type MountEntry, mountRequestPath } from '../../../model/mounts/mount.ts';
import { jsonEntry } from '../../../storage/barrier/json-entry.ts';
import type { Core } from '../../kernel/core.ts';
import type { Pair } from '../../kernel/snapshots/counterparts.ts';
import { type Comparison, keysBelow, viewFor } from './comparison.ts';
import { type EntryChange, entryChanges, familiesOf, sameEntry } from './entry-changes.ts';
import { type ItemRecovery, itemAt } from './item.ts';

const SETTINGS: readonly KeyClass[] = ['setting', 'grant'];

const KEEPS_CREDENTIAL =
  'A credential in it was replaced later, and stays with the settings that it belongs to.';

/**
 * Returns the recovery of a changed setting, or undefined for any other change. An audit device does not count, because even a
 * dry run would open its file or socket.
 */
export function settingRecovery(
  core: Core,
  mounts: Pair<MountEntry>,
  change: EntryChange,
): ItemRecovery | undefined {
  const { key, family, writer, kind } = change;
  if (!family || !writer || !SETTINGS.includes(family.class) || ['audit-device', 'member'].includes(kind))
    return undefined;
  const [, folder = '', name = ''] =
    /^(.*\/)?(.+)$/s.exec(change.path.slice(mountRequestPath(mounts.now).length)) ?? [];
  const rule: Recoverable = {
    kind,
    folder,
    ...(family.needsLaterWrites && { needsLater: true }),
    plan(at, from, to) {
      requireSameName(from, to, 'it is a setting');
      return 'rule' in writer
        ? planEntry(core, at, family, writer.rule, key)
        : planCollectionItem(at, writer.collection, key, writer.id);
    },
  };
  return { mounts, rule, from: name, to: name };
}

/**
 * Whether deleting the family's entry only resets a setting to its defaults. False for a setting that holds a credential, which
 * is never deleted.
 */
export function hasDefaults({ keys, class: of, needsLaterWrites }: KeyFamily): boolean {
  return of === 'setting' && !keys.endsWith('/') && !needsLaterWrites;
}

/** Returns the recovery of the setting that the snapshot has at a path below the mount, if any. */
export async function settingAt(
  { core, past, live, pace }: Comparison,
  mounts: Pair<MountEntry>,
  below: string,
): Promise<ItemRecovery | undefined> {
  const base = mountRequestPath(mounts.now);
  const view = await viewFor(core, past, mounts.past);
  const present = await viewFor(core, live, mounts.now);
  const changesOf = entryChanges(core, past, view, mounts.now);
  const inFamily = async (family: KeyFamily) => {
    for await (const key of keysBelow(view, family.keys)) {
      const value = (await view.get(key)) ?? (hasDefaults(family) ? await present.get(key) : undefined);
      for (const change of await changesOf(key, value, undefined)) {
        // A family with a recovery rule of its own may be large, so stop scanning it.
        if (itemAt(core, mounts.now, change.path.slice(base.length))) return undefined;
        if (change.path === base + below) return settingRecovery(core, mounts, change);
      }
      await pace();
    }
    return undefined;
  };
  for (const family of familiesOf(core, mounts.now, SETTINGS)) {
    const recovery = await inFamily(family);
    if (recovery !== undefined) return recovery;
  }
  return undefined;
}

async function planEntry(
  core: Core,
  at: RecoveryContext,
  family: KeyFamily,
  rule: PutBack,
  key: string,
): Promise<RecoveryPlan | undefined> {
  const [past, here] = [await at.past.view.get(key), await at.view.get(key)];
  if (past === undefined) {
    const none = new Map([[key, undefined]]);
    const reset = hasDefaults(family) ? await rule.plan(putBackContextFor(at, none), none) : undefined;
    return reset && { here, isSame: here === undefined, apply: reset.apply };
  }
  const value = (await recoveredValue(family.recover, await withLiveValue(at, key), key, past)) ?? here;
  if (value === undefined) return undefined;
  const rows = new Map<string, Bytes | undefined>([[key, value]]);
  // A password or an access key that is stored next to the settings always keeps its latest value.
  for (const { keys } of familiesOf(core, at.mount, ['credential', 'key-material'])) {
    if (keys.endsWith('/') || rule.pathOf(keys, at.mount, () => undefined) === undefined) continue;
    const last = here ? await at.view.get(keys) : lastStored(at.later, keys, await at.past.view.get(keys));
    if (last !== undefined) rows.set(keys, last);
  }
  const related = new RelatedRows();
  for (const needed of rule.needs ?? [])
    if (!needed.endsWith('/')) related.set(needed, await at.past.view.get(needed));
  const plan = await rule.plan(putBackContextFor(at, rows, related), rows);
  const remarks = keptRemarks(sameEntry(past, value), KEEPS_CREDENTIAL);
  // The absence of a cluster setting is itself a setting, such as CORS turned off.
  const isChosen = at.mount.type === 'system' && rule.kind === 'config';
  return (
    plan && {
      here: here ?? (isChosen ? EMPTY : undefined),
      isSame: sameEntry(here, value),
      apply: plan.apply,
      remarks,
    }
  );
}

/** Adds the live value as the last of the later writes, even if the others are unknown. */
async function withLiveValue(at: RecoveryContext, key: string): Promise<RecoveryContext> {
  const value = await at.view.get(key);
  if (value === undefined || sameValue(value, lastStored(at.later, key, await at.past.view.get(key))))
    return at;
  const all = [...(at.later.writes.get(key) ?? []), { index: Number.POSITIVE_INFINITY, value }];
  return { ...at, later: { ...at.later, writes: new Map(at.later.writes).set(key, all) } };
}

async function planCollectionItem(
  at: RecoveryContext,
  collection: Collection,
  key: string,
  id: string,
): Promise<RecoveryPlan | undefined> {
  const lost = collection.items(await at.past.view.get(key), key).get(id);
  const here = await collection.find(at, id);
  const plan =
    lost === undefined
      ? undefined
      : await collection.change(putBackContextFor(at, new Map()), { id, lost, here });
  return (
    plan && {
      here: here === undefined ? here : jsonEntry(here),
      isSame: sameJson(lost, here),
      apply: plan.apply,
    }
  );
}
