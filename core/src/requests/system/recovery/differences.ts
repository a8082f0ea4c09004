/** What differs between a snapshot and the live data, by API path. Ciphertexts are compared first, so an unchanged entry costs little. */

import type { RecoveryChange } from '@holdfast/api/recovery';
import { type Bytes, sameValue } from '../../../base/bytes.ts';
import { sameJson } from '../../../base/json.ts';
import { relativeTo } from '../../../base/namespace.ts';
import { type Collection, RelatedRows } from '../../../model/logical/lost-writes.ts';
import { mendingFor } from '../../../model/logical/recovery.ts';
import { isServed } from '../../../model/mounts/builtin.ts';
import { type MountEntry, mountRequestPath } from '../../../model/mounts/mount.ts';
import { mountAt } from '../../../model/mounts/table.ts';
import {
  childNamespace,
  isSameTenant,
  type NamespaceEntry,
  nameOf,
} from '../../../model/namespaces/registry.ts';
import { inNamespace } from '../../../storage/barrier/namespace-view.ts';
import { keyAfter, prefixEnd } from '../../../storage/engine/engine.ts';
import { compareKeys } from '../../../storage/engine/key-order.ts';
import type { LedgerTransaction } from '../../../storage/ledger/ledger.ts';
import type { Core } from '../../kernel/core.ts';
import { counterpart, type Pair, type Tenant } from '../../kernel/snapshots/counterparts.ts';
import { CORS_KEY } from '../config/cors.ts';
import { UI_HEADERS_KEY } from '../config/ui/headers.ts';
import { digestOf } from '../replication/put-back/items.ts';
import { apiPath, Rules } from '../replication/put-back/rules.ts';
import { keyOfOwner } from '../replication/stranded/lost-changes.ts';
import { type Comparison, mountsOfNamespace, ownerFor, servedChildren, viewFor } from './comparison.ts';
import { canonicalPath, itemAt, itemTask, recoveryOf } from './item.ts';
import { mountPermit, namespacePermit, type Permit } from './permits.ts';
import type { Task } from './task.ts';
import { mountTask } from './whole-mount.ts';
import { namespaceTasks } from './whole-namespace.ts';

/** `path` counts from the root namespace. */
export type Difference = Omit<RecoveryChange, 'recoverable'> & {
  /** Says who may see it. */
  readonly permit: Permit;
  /** Those that undo it; absent when it cannot be recovered. */
  readonly tasks?: (comparison: Comparison) => AsyncIterable<Task> | Iterable<Task>;
};

/** Undefined marks a place to pause. */
export type Differences = AsyncGenerator<Difference | undefined, void>;

type Found = Pick<Difference, 'path' | 'kind' | 'change'>;
type Rows = Pick<LedgerTransaction, 'range'>;

/** The logical keys of built-in mounts. Tokens, leases and cubbyholes are not compared. */
const AREAS: Readonly<Record<string, readonly string[]>> = {
  system: ['shared/core/policy/', 'shared/core/quotas/', 'local/core/quotas/'],
  identity: ['shared/identity/'],
  token: ['shared/token/roles/'],
  cubbyhole: [],
};
const AREAS_OF_ROOT: typeof AREAS = {
  system: ['shared/core/audit', 'local/core/audit', CORS_KEY, UI_HEADERS_KEY],
  token: ['local/token/roles/'],
};

const PAGE_ENTRIES_MAX = 128;
/** Paths of one mount that are remembered, so that one with several entries is listed once. */
const SEEN_MAX = 100_000;

/** In a namespace and its descendants, at or below `prefix`, which counts from the root namespace. */
export async function* differencesIn(comparison: Comparison, tenant: Tenant, prefix: string): Differences {
  yield* ofMounts(comparison, tenant, prefix);
  const { past, live } = comparison;
  const named = (child: NamespaceEntry) => ({
    path: child.path,
    kind: 'namespace',
    permit: namespacePermit(tenant.now, nameOf(child)),
  });
  for await (const child of servedChildren(past, tenant.past)) {
    if (!overlaps(child.path, prefix)) continue;
    const now = await childNamespace(live, tenant.now, nameOf(child));
    const tasks = (run: Comparison) => namespaceTasks(run, child, tenant.now, nameOf(child));
    if (now === undefined || now.isDeleting) yield { ...named(child), change: 'deleted', tasks };
    else if (!isSameTenant(child, now)) yield { ...named(child), change: 'replaced', tasks };
    else if (await isServed(live, now)) yield* differencesIn(comparison, { past: child, now }, prefix);
  }
  for await (const child of servedChildren(live, tenant.now)) {
    if (overlaps(child.path, prefix) && !(await childNamespace(past, tenant.past, nameOf(child))))
      yield { ...named(child), change: 'created' };
    await comparison.pace();
  }
}

function overlaps(path: string, prefix: string): boolean {
  return path.startsWith(prefix) || prefix.startsWith(path);
}

async function* ofMounts(comparison: Comparison, tenant: Tenant, prefix: string): Differences {
  const { core, live, pace } = comparison;
  const named = (mount: MountEntry) => ({
    path: mountRequestPath(mount),
    kind: 'mount',
    permit: mountPermit(tenant.now, mount),
  });
  const settingsOf = ({ path, description, options, config }: MountEntry) => [
    path,
    description,
    options,
    config,
  ];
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
      if (!replacing.has(now.uuid)) yield { ...named(now), change: 'created' };
      continue;
    }
    if (!sameJson(settingsOf(past), settingsOf(now))) yield { ...named(now), change: 'changed' };
    yield* differencesInMount(
      comparison,
      { past, now },
      await canonicalPath(comparison, now, prefix.slice(path.length)),
    );
  }
}

/** Below a canonical path. With `isWhole` all that the snapshot has there counts as a difference. */
export async function* differencesInMount(
  comparison: Comparison,
  mounts: Pair<MountEntry>,
  below: string,
  isWhole = false,
): Differences {
  const { core } = comparison;
  const { now } = mounts;
  const base = mountRequestPath(now);
  const builtin = AREAS[now.type]?.concat((!now.namespace && AREAS_OF_ROOT[now.type]) || []);
  const seen = new Set<string>();
  for (const isLocal of builtin || now.local ? [false] : [false, true]) {
    const changesAt = await reader(comparison, mounts, isLocal, isWhole);
    const [then, here] = [ownerFor(core, mounts.past, isLocal), ownerFor(core, now, isLocal)];
    for (const area of builtin ?? recoveryOf(core, now)?.compared?.(now, below) ?? ['']) {
      for await (const rest of unequalKeys(
        comparison,
        keyOfOwner(then, area),
        isWhole ? undefined : keyOfOwner(here, area),
      )) {
        yield undefined;
        for (const found of rest === undefined ? [] : await changesAt(area + rest)) {
          if (!found.path.startsWith(base + below) || seen.has(found.path)) continue;
          if (seen.size === SEEN_MAX) seen.clear();
          seen.add(found.path);
          yield await differenceOf(comparison, mounts, found);
        }
      }
    }
  }
}

async function differenceOf(
  { core, past, live, snapshot }: Comparison,
  mounts: Pair<MountEntry>,
  found: Found,
): Promise<Difference> {
  const { now } = mounts;
  const permit = { namespace: now.namespace, path: relativeTo(now.namespace, found.path), needs: [] };
  const item = itemAt(core, now, found.path.slice(mountRequestPath(now).length));
  if (item?.rule.kind !== found.kind) return { ...found, permit };
  const { rule, name } = item;
  let { change } = found;
  if (
    rule.exists &&
    (await rule.exists(
      { view: await viewFor(core, past, mounts.past), mount: mounts.past, time: snapshot.time },
      name,
    ))
  ) {
    const place = { view: await viewFor(core, live, now), mount: now, time: core.env.clock.now() };
    change = (await rule.exists(place, name)) ? 'changed' : 'deleted';
  }
  const tasks = () => [itemTask({ mounts, rule, from: name, to: name })];
  return { ...found, change, permit, ...(change !== 'created' && { tasks }) };
}

/** Gives the changes that an entry holds, named by the put-back rules. */
async function reader(
  { core, past, live }: Comparison,
  mounts: Pair<MountEntry>,
  isLocal: boolean,
  isWhole: boolean,
) {
  const mount = mounts.now;
  const [rules, related, owner] = [new Rules(core), new RelatedRows(), ownerFor(core, mount, isLocal)];
  const [pastView, view] = [
    await viewFor(core, past, mounts.past, isLocal),
    await viewFor(core, live, mount, isLocal),
  ];
  const place = { env: core.env, tx: inNamespace(live, mount.namespace), view, mount };
  return async (key: string): Promise<readonly Found[]> => {
    const [then, here] = [await pastView.get(key), isWhole ? undefined : await view.get(key)];
    if (sameValue(then, here)) return [];
    const ruling = rules.ruling({ owner, key, value: () => here ?? then });
    if (ruling.way === 'none') return [];
    if (ruling.way === 'items')
      return ruling.rules.flatMap((rule) =>
        ofCollection(core, mount, rule, { past: rule.items(then, key), now: rule.items(here, key) }),
      );
    const rows = new Map([[key, here ?? then]]);
    const located = await ruling.rule.locate?.(mendingFor(place, rows, related), rows);
    return [
      {
        path: located ? apiPath(mount, located) : ruling.path,
        kind: ruling.rule.kind,
        change: changeOf(then, here),
      },
    ];
  };
}

function ofCollection(
  core: Core,
  mount: MountEntry,
  rule: Collection,
  { past, now }: Pair<ReadonlyMap<string, unknown>>,
): readonly Found[] {
  return [...new Set([...past.keys(), ...now.keys()])].flatMap((id) => {
    const [then, here] = [past.get(id), now.get(id)];
    const path =
      digestOf(core, rule, then) === digestOf(core, rule, here) ? undefined : rule.itemPath(id, here, then);
    return path === undefined
      ? []
      : { path: apiPath(mount, path), kind: rule.kind, change: changeOf(then, here) };
  });
}

function changeOf(then: unknown, here: unknown): Found['change'] {
  return then === undefined ? 'created' : here === undefined ? 'deleted' : 'changed';
}

/** The keys, without their prefixes, whose stored bytes differ; and undefined after each page. */
async function* unequalKeys(
  { core, snapshot, pace }: Comparison,
  pastPrefix: string,
  livePrefix: string | undefined,
): AsyncGenerator<string | undefined> {
  for (let from: string | undefined = ''; from !== undefined; ) {
    const then: Map<string, Bytes> = await pageOf(snapshot.rows, pastPrefix, from);
    const here: Map<string, Bytes> =
      livePrefix === undefined ? new Map() : await pageOf(core.barrier.ledger.begin(), livePrefix, from);
    // Behind the end of a full page, its side is unknown.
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
