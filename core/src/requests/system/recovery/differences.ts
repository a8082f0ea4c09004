/**
 * Lists the differences between a snapshot and the live data, by API path. Ciphertexts are compared first, so an unchanged entry
 * costs little. A `Tenant` is one namespace, and a `Pair` one mount or namespace, as it is in the snapshot (`past`) and in the
 * live data (`now`). Locals call the same two `then` and `here`. A family is a group of storage keys that a backend declares, and
 * a task recovers one item, mount or namespace.
 */

import type { RecoveryChange } from '@holdfast/api/recovery';
import { type Bytes, sameValue } from '../../../base/bytes.ts';
import { sameJson } from '../../../base/json.ts';
import { relativeTo } from '../../../base/namespace.ts';
import type { DeletionTrace, Remark } from '../../../model/logical/recovery.ts';
import { isServed } from '../../../model/mounts/builtin.ts';
import { SINGLETON_TYPES } from '../../../model/mounts/catalog.ts';
import { type MountEntry, mountRequestPath, pathInNamespace } from '../../../model/mounts/mount.ts';
import { mountAt } from '../../../model/mounts/table.ts';
import {
  childNamespace,
  isSameTenant,
  type NamespaceEntry,
  nameOf,
} from '../../../model/namespaces/registry.ts';
import { inNamespace } from '../../../storage/barrier/namespace-view.ts';
import type { ReadTx } from '../../../storage/barrier/store.ts';
import { keyAfter, prefixEnd } from '../../../storage/engine/engine.ts';
import { compareKeys } from '../../../storage/engine/key-order.ts';
import type { LedgerTransaction } from '../../../storage/ledger/ledger.ts';
import { counterpart, type Pair, type Tenant } from '../../kernel/snapshots/counterparts.ts';
import { type KeyOwner, keyOfOwner } from '../replication/stranded/lost-changes.ts';
import { type Comparison, mountsOfNamespace, ownerFor, servedChildren, viewFor } from './comparison.ts';
import { recordedDeletion } from './deletion-times.ts';
import { COMPARED, type EntryChange, entryChanges, familiesOf } from './entry-changes.ts';
import { canonicalPath, itemAt, itemTask, recoveryOf } from './item.ts';
import { mergeMarkOf, STAYS_REVOKED } from './later-changes.ts';
import { mountPermit, namespacePermit, type Permit } from './permits.ts';
import { hasDefaults, settingRecovery } from './settings.ts';
import { MOUNT_KEEPS, recoverableTuningOf, tuneRecoveryRule } from './system-items.ts';
import type { Task } from './task.ts';
import { mountTask } from './whole-mount.ts';
import { namespaceTasks } from './whole-namespace.ts';

/** One difference, with either the `tasks` that undo it or the reason why it `stays`. `path` is relative to the root namespace. */
export type Difference = Omit<RecoveryChange, 'recoverable'> & {
  /** The permission that is needed to see it. */
  readonly permit: Permit;
  /** As in `KeyFamily`. */
  readonly isLogin?: boolean | undefined;
  /** For a deletion: finds when it happened. */
  readonly trace?: () => Promise<DeletionTrace | undefined>;
} & (
    | {
        readonly tasks: (comparison: Comparison) => AsyncIterable<Task> | Iterable<Task>;
        readonly stays?: undefined;
      }
    | { readonly tasks?: undefined; readonly stays: NotRecovered }
  );

/** Why no task undoes a difference. */
type NotRecovered = Pick<Remark, 'effect' | 'reason'>;

/** A stream of differences. An undefined item marks a point at which to pause. */
export type Differences = AsyncGenerator<Difference | undefined, void>;

type Rows = Pick<LedgerTransaction, 'range'>;

const CREATED = {
  change: 'created',
  stays: { effect: 'newer', reason: 'It was created later, and stays.' },
} as const;
const WRITE_AGAIN: NotRecovered = {
  effect: 'unrecoverable',
  reason: 'It cannot be recovered by itself: write it again.',
};

const PAGE_ENTRIES_MAX = 128;
/** Maximum number of paths remembered for one mount, so that a path with several entries is listed once. */
const SEEN_MAX = 100_000;

/** Yields the differences in a namespace and its descendants, at or below `prefix`, which is relative to the root namespace. */
export async function* differencesIn(comparison: Comparison, tenant: Tenant, prefix: string): Differences {
  yield* differencesInMounts(comparison, tenant, prefix);
  const { past, live } = comparison;
  const named = (child: NamespaceEntry) => ({
    path: child.path,
    kind: 'namespace',
    permit: namespacePermit(tenant.now, nameOf(child)),
    trace: () => recordedDeletion(comparison, tenant.now, `${nameOf(child)}/`),
  });
  for await (const child of servedChildren(past, tenant.past)) {
    if (!overlaps(child.path, prefix)) continue;
    const now = await childNamespace(live, tenant.now, nameOf(child));
    const tasks = (run: Comparison) => namespaceTasks(run, child, tenant.now, nameOf(child));
    if (now === undefined || now.isDeleting) yield { ...named(child), change: 'deleted', tasks };
    else if (!isSameTenant(child, now)) yield { ...named(child), change: 'replaced', tasks };
    else if (await isServed(live, now))
      yield* differencesInChild(comparison, tenant, { past: child, now }, prefix);
  }
  for await (const child of servedChildren(live, tenant.now)) {
    if (overlaps(child.path, prefix) && !(await childNamespace(past, tenant.past, nameOf(child))))
      yield { ...named(child), ...CREATED };
    await comparison.pace();
  }
}

/** As `differencesIn`, and also compares the settings that the parent has for the child. */
export async function* differencesInChild(
  comparison: Comparison,
  parent: Tenant,
  child: Pair<NamespaceEntry>,
  prefix: string,
): Differences {
  const { past, now } = child;
  const permit = namespacePermit(parent.now, nameOf(now));
  const stays = { ...WRITE_AGAIN, reason: 'Its custom metadata cannot be recovered: write it again.' };
  if (!sameJson(past.customMetadata, now.customMetadata))
    yield { path: now.path, kind: 'namespace', change: 'changed', permit, stays };
  yield* differencesIn(comparison, child, prefix);
}

/** Yields the differences in the path or the settings of a mount. */
export async function* differencesInTuning(
  comparison: Comparison,
  { past, now }: Pair<MountEntry>,
): Differences {
  const settingsOf = ({ path, description, options, config }: MountEntry) => [
    path,
    description,
    options,
    config,
  ];
  if (sameJson(settingsOf(past), settingsOf(now))) return;
  const systemOf = (tx: ReadTx, { namespace }: MountEntry) =>
    mountAt(inNamespace(tx, namespace), 'mounts', 'sys/');
  const [then, here] = [await systemOf(comparison.past, past), await systemOf(comparison.live, now)];
  const named = {
    path: mountRequestPath(now),
    kind: 'mount',
    change: 'changed',
    permit: mountPermit(now.namespace, now),
  } as const;
  const [rule, name] = [tuneRecoveryRule(comparison.core, now.table), `${now.path}tune`];
  if (then && here && !sameJson(recoverableTuningOf(past), recoverableTuningOf(now)))
    yield {
      ...named,
      tasks: () => [itemTask({ mounts: { past: then, now: here }, rule, from: name, to: name }, true)],
    };
  else yield { ...named, stays: { effect: 'kept', reason: MOUNT_KEEPS } };
}

function overlaps(path: string, prefix: string): boolean {
  return path.startsWith(prefix) || prefix.startsWith(path);
}

async function* differencesInMounts(comparison: Comparison, tenant: Tenant, prefix: string): Differences {
  const { core, live, pace } = comparison;
  const named = (mount: MountEntry) => ({
    path: mountRequestPath(mount),
    kind: 'mount',
    permit: mountPermit(tenant.now, mount),
    trace: () => recordedDeletion(comparison, tenant.now, pathInNamespace(mount)),
  });
  const replacing = new Set<string>();
  for await (const past of mountsOfNamespace(comparison.past, tenant.past, pace)) {
    yield undefined;
    if (!overlaps(mountRequestPath(past), prefix) || (await counterpart(live, tenant.now, past))) continue;
    const other = await mountAt(inNamespace(live, tenant.now), past.table, past.path);
    if (other !== undefined) replacing.add(other.uuid);
    yield {
      ...named(past),
      change: other ? 'replaced' : 'deleted',
      tasks: () => [mountTask(core, past, tenant.now, past.path)],
    };
  }
  for await (const now of mountsOfNamespace(live, tenant.now, pace)) {
    const path = mountRequestPath(now);
    if (!overlaps(path, prefix)) continue;
    const past = await counterpart(comparison.past, tenant.past, now);
    if (past === undefined) {
      if (!replacing.has(now.uuid)) yield { ...named(now), ...CREATED };
      continue;
    }
    yield* differencesInTuning(comparison, { past, now });
    yield* differencesInMount(
      comparison,
      { past, now },
      await canonicalPath(comparison, now, prefix.slice(path.length)),
    );
  }
}

/**
 * Yields the differences below a canonical path of a mount. With `isWhole`, everything that the snapshot has there counts as a
 * difference.
 */
export async function* differencesInMount(
  comparison: Comparison,
  mounts: Pair<MountEntry>,
  below: string,
  isWhole = false,
): Differences {
  const { core } = comparison;
  const { now } = mounts;
  const base = mountRequestPath(now);
  const builtin = SINGLETON_TYPES.has(now.type)
    ? familiesOf(core, now, COMPARED).map(({ keys }) => keys)
    : undefined;
  const seen = new Set<string>();
  for (const isLocal of builtin || now.local ? [false] : [false, true]) {
    const pastView = await viewFor(core, comparison.past, mounts.past, isLocal);
    const view = await viewFor(core, comparison.live, now, isLocal);
    const changesOf = entryChanges(core, comparison.live, view, now);
    const changesAt = async (key: string) =>
      changesOf(key, await pastView.get(key), isWhole ? undefined : await view.get(key));
    const [then, here] = [ownerFor(core, mounts.past, isLocal), ownerFor(core, now, isLocal)];
    for (const area of builtin ?? recoveryOf(core, now)?.compared?.(now, below) ?? ['']) {
      for await (const rest of unequalKeys(
        comparison,
        keyOfOwner(then, area),
        isWhole ? undefined : keyOfOwner(here, area),
      )) {
        yield undefined;
        for (const found of rest === undefined ? [] : await changesAt(area + rest)) {
          if (!found.path.startsWith(base + below) || seen.has(found.path) || found.kind === 'mfa-passcode')
            continue;
          if (seen.size === SEEN_MAX) seen.clear();
          seen.add(found.path);
          const trace = () => traceOf(comparison, now, here, found);
          yield { ...(await differenceOf(comparison, mounts, found)), trace };
        }
      }
    }
  }
}

async function differenceOf(
  { core, past, live, snapshot }: Comparison,
  mounts: Pair<MountEntry>,
  entry: EntryChange,
): Promise<Difference> {
  const { now } = mounts;
  const permit = { namespace: now.namespace, path: relativeTo(now.namespace, entry.path), needs: [] };
  const found = { path: entry.path, kind: entry.kind, change: entry.change, permit };
  const item = itemAt(core, now, found.path.slice(mountRequestPath(now).length));
  const recovery =
    item?.rule.kind === found.kind
      ? { mounts, rule: item.rule, from: item.name, to: item.name }
      : settingRecovery(core, mounts, entry);
  if (recovery === undefined) return { ...found, stays: whyNotRecovered(entry) };
  const { rule, from: name } = recovery;
  let { change } = found;
  if (
    rule.exists &&
    (await rule.exists(
      { view: await viewFor(core, past, mounts.past), mount: mounts.past, time: snapshot.time },
      name,
    ))
  ) {
    const itemContext = { view: await viewFor(core, live, now), mount: now, time: core.env.clock.now() };
    change = (await rule.exists(itemContext, name)) ? 'changed' : 'deleted';
  }
  if (change === 'created' && found.kind === 'config' && entry.family && hasDefaults(entry.family))
    return {
      ...found,
      stays: { effect: 'newer', reason: 'It had its defaults then. To get them back, recover this path.' },
    };
  const isLogin =
    entry.family?.isLogin && !(await inNamespace(live, now.namespace).get(mergeMarkOf(entry.key)));
  return change === 'created'
    ? { ...found, ...CREATED }
    : { ...found, change, isLogin, tasks: () => [itemTask(recovery, true)] };
}

async function traceOf(
  { core, live }: Comparison,
  mount: MountEntry,
  owner: KeyOwner,
  { path, key, writer }: EntryChange,
): Promise<DeletionTrace | undefined> {
  // A collection stores many items in one entry, which may have outlived this item.
  if (writer && 'collection' in writer) return undefined;
  const item = itemAt(core, mount, path.slice(mountRequestPath(mount).length));
  const itemContext = { view: await viewFor(core, live, mount), mount, time: core.env.clock.now() };
  const trace = (await item?.rule.deletion?.(itemContext, item.name)) ?? { key };
  return 'key' in trace ? { key: keyOfOwner(owner, trace.key) } : trace;
}

function whyNotRecovered({ family, change, kind }: EntryChange): NotRecovered {
  const kept = (reason: string) => ({ effect: 'kept', reason }) as const;
  if (family === undefined)
    return { ...WRITE_AGAIN, reason: 'This version does not know the storage entry.' };
  if (change === 'created') return CREATED.stays;
  if (kind === 'member') return kept('The auth method decides at each login who is in an external group.');
  // Each cluster removes its certificates and spent codes when they expire.
  const expires = family.isLocal || family.keys.startsWith('local/');
  if (change === 'deleted' && expires && family.class !== 'credential')
    return kept('It was tidied, and stays removed.');
  if (family.class === 'setting' || (family.class === 'revocation' && change === 'deleted'))
    return WRITE_AGAIN;
  return kept(STAYS_REVOKED);
}

/**
 * Yields the keys, without their prefixes, whose stored bytes differ between the snapshot and the live data. Yields undefined
 * after each page.
 */
async function* unequalKeys(
  { core, snapshot, pace }: Comparison,
  pastPrefix: string,
  livePrefix: string | undefined,
): AsyncGenerator<string | undefined> {
  for (let from: string | undefined = ''; from !== undefined;) {
    const then: Map<string, Bytes> = await pageOf(snapshot.rows, pastPrefix, from);
    const here: Map<string, Bytes> =
      livePrefix === undefined ? new Map() : await pageOf(core.barrier.ledger.begin(), livePrefix, from);
    // If a page is full, the keys after its last one have not been read yet, so the comparison stops there.
    const [end] = [then, here]
      .flatMap((page) => [...page.keys()][PAGE_ENTRIES_MAX - 1] ?? [])
      .sort(compareKeys);
    const unequal = [...new Set([...then.keys(), ...here.keys()])].filter(
      (key) => !sameValue(then.get(key), here.get(key)),
    );
    for (const key of unequal.sort(compareKeys)) {
      if (end === undefined || compareKeys(key, end) <= 0) yield key;
      await pace();
    }
    yield undefined;
    await pace();
    from = end === undefined ? undefined : keyAfter(end);
  }
}

async function pageOf(rows: Rows, prefix: string, from: string): Promise<Map<string, Bytes>> {
  const entries = await rows.range({ from: prefix + from, to: prefixEnd(prefix), limit: PAGE_ENTRIES_MAX });
  return new Map(entries.map(({ key, value }) => [key.slice(prefix.length), value]));
}
