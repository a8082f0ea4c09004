/**
 * Put-back rules for the mount tables: enables, disables, moves and tunes. A mount that the lost writes created is restored under
 * its old UUID and accessor, in one WAL entry with its settings, issuers and salts. `lost` is the stranded mount entry, and
 * `here` this cluster's. A mount table is a collection, one entry with many items, so each `LostItem` is one changed mount.
 * `danger` explains a conflict, and `restricts` says whether a change takes access away.
 */

import { assert } from '../../../../base/assert.ts';
import { sameJson } from '../../../../base/json.ts';
import { parseBuiltinUuid, sameNamespace } from '../../../../base/namespace.ts';
import { paceOf } from '../../../../base/pace.ts';
import { badRequest } from '../../../../base/refusal.ts';
import type { Collection, LostRule, PutBack } from '../../../../model/logical/lost-writes.ts';
import { backendAt } from '../../../../model/mounts/catalog.ts';
import { isBeingDeleted, LOCAL_DELETIONS } from '../../../../model/mounts/deletions.ts';
import { moveMount, removeMount } from '../../../../model/mounts/lifecycle.ts';
import { enablingPath } from '../../../../model/mounts/location.ts';
import {
  type MountEntry,
  mountRequestPath,
  pathInNamespace,
  slotOf,
} from '../../../../model/mounts/mount.ts';
import { MOUNT_TABLES } from '../../../../model/mounts/part-search.ts';
import { mountView } from '../../../../model/mounts/split-view.ts';
import { mountsIn, partOfKey } from '../../../../model/mounts/stored-table.ts';
import {
  backendOf,
  conflictingMount,
  mountByAccessorInCluster,
  mountByUuid,
  storeMount,
} from '../../../../model/mounts/table.ts';
import { descend, liveChain } from '../../../../model/namespaces/registry.ts';
import { inNamespace } from '../../../../storage/barrier/namespace-view.ts';
import type { ReadTx } from '../../../../storage/barrier/store.ts';
import type { Core } from '../../../kernel/core.ts';
import { mountDeps } from '../../../kernel/mounts/deps.ts';
import { relativeOf } from '../../../kernel/snapshots/counterparts.ts';
import type { LostItem } from './items.ts';
import { PATHS_FILTERS } from './of-filters.ts';
import { pathOfNamespace } from './of-namespaces.ts';

const PERHAPS_REMOVED =
  'this cluster has changed its mounts since the failover: if it removed this one, only the data of the loss window comes back';
const DISABLES =
  'it deletes the mount with all its data and revokes its leases, also what clients have made here since';
const MOVES = 'it moves the mount and revokes its leases, also those that clients have got here since';

const TABLE = {
  path: 'mounts',
  collectionOf: partOfKey,
  items: (stored, key) => new Map((stored ? mountsIn(key, stored) : []).map((mount) => [mount.uuid, mount])),
  async find({ tx }, uuid) {
    for (const table of MOUNT_TABLES) {
      for (const local of [false, true]) {
        const mount = await mountByUuid(tx, { table, local }, uuid);
        if (mount !== undefined) return mount;
      }
    }
    return undefined;
  },
  // Whether the first lost WAL entry may have changed this mount. A WAL entry changes one mount: it disables the one whose data
  // it schedules for deletion, or else may add the last one in the table.
  mayBeLost({ id, lost, here, isLast }, keys) {
    if (lost === undefined) return keys.includes(LOCAL_DELETIONS + id);
    if (isBuiltin(lost) && here === undefined) return true;
    return !keys.some((key) => key.startsWith(LOCAL_DELETIONS)) && (here !== undefined || isLast);
  },
} satisfies Partial<Collection<MountEntry>>;

/** Returns the rules for enables, disables and moves, for tunes, and for paths filters. */
export function mountRules(core: Core): readonly LostRule[] {
  const locations: Collection<MountEntry> = {
    ...TABLE,
    kind: 'mount',
    compared: slotOf,
    itemPath(_id, lost, before) {
      const mount = lost ?? before;
      return mount && (lost && before ? MOVE : `/${enablingPath(mount)}`);
    },
    change({ tx }, { lost, here }) {
      if (here === undefined) return lost === undefined ? { apply() {} } : undefined;
      const from = mountRequestPath(here);
      if (lost === undefined)
        return {
          name: from,
          mount: here,
          danger: DISABLES,
          apply: () => removeMount(inNamespace(tx, here.namespace), mountDeps(core), here.table, here.path),
        };
      const to = mountRequestPath(lost);
      return {
        name: from === to ? to : `${from} to ${to}`,
        mount: here,
        danger: MOVES,
        async apply() {
          // Without the namespace of that ID, the path leads into a parent or to another tenant.
          for (const mount of [here, lost]) await mustHaveNamespace(tx, mount);
          await moveMount(tx, mountDeps(core), from, to);
        },
      };
    },
    // Policies name paths, so a move takes access away too.
    restricts: ({ here }) => here !== undefined,
  };
  const tunes: Collection<MountEntry> = {
    ...TABLE,
    kind: 'tune',
    compared: ({ description, options, config, plugin }) => [
      description,
      options,
      config,
      ...(plugin ? [plugin.version] : []),
    ],
    itemPath: (_id, lost, before) => lost && before && `/${enablingPath(before)}/tune`,
    change: ({ tx }, { lost, here }) =>
      lost &&
      here && {
        name: mountRequestPath(here),
        mount: here,
        apply() {
          // A KV mount that was upgraded to versioning on this cluster is never downgraded.
          const { options, versionedSince } = here.versionedSince === undefined ? lost : here;
          const tuned = {
            ...lost,
            uuid: here.uuid,
            formerUuids: here.formerUuids,
            accessor: here.accessor,
            closed: here.closed,
            namespace: here.namespace,
            path: here.path,
            options,
            ...(versionedSince && { versionedSince }),
          };
          return storeMount(tx, tuned, paceOf(core.env));
        },
      },
    restricts: ({ lost, here }) => !sameJson(lost?.config, here?.config),
  };
  return [locations, tunes, PATHS_FILTERS];
}

const MOVE = 'remount';

/** Whether it is one of the mounts that a namespace is created with. */
export function isBuiltin({ uuid }: Pick<MountEntry, 'uuid'>): boolean {
  return parseBuiltinUuid(uuid) !== undefined;
}

/** The path of the lost write that brings `mount` back. */
export function pathToPutBack(mount: MountEntry): string {
  return mount.namespace && isBuiltin(mount) ? pathOfNamespace(mount.namespace) : enablingPath(mount);
}

/** Whether an item is a built-in mount. Those are created and deleted with their namespace, which is a write of its own. */
export function comesWithNamespace({ rule, id }: LostItem): boolean {
  return rule.kind === 'mount' && isBuiltin({ uuid: id });
}

/** The mount that this change of a table created. */
export function newMountOf({ rule, path, lost }: LostItem): MountEntry | undefined {
  // The items of that rule are mounts.
  return rule.kind === 'mount' && path !== MOVE ? (lost as MountEntry | undefined) : undefined;
}

/** The mount after a lost move. */
export function movedTo(item: LostItem | undefined): MountEntry | undefined {
  // The items of that rule are mounts.
  return item?.rule.kind === 'mount' && item.path === MOVE ? (item.lost as MountEntry) : undefined;
}

/** The mount after a lost tune. */
export function tunedTo(item: LostItem | undefined): MountEntry | undefined {
  // The items of that rule are mounts.
  return item?.rule.kind === 'tune' ? (item.lost as MountEntry | undefined) : undefined;
}

/** This cluster's mount that is `lost` under another UUID, because one of the two was recovered. `items` are the lost changes of the tables. */
export async function sameMountHere(
  tx: ReadTx,
  lost: MountEntry,
  items: readonly LostItem[],
): Promise<MountEntry | undefined> {
  const here = isBuiltin(lost) ? undefined : await relativeOf(tx, lost);
  if (here === undefined || here.uuid === lost.uuid) return undefined;
  // The mount was recovered under a new path, so the lost disable must still free the former one.
  const isRenamed = here.path !== lost.path && items.some((item) => disables(item, here));
  return !isRenamed && sameNamespace(here.namespace, lost.namespace) && backendOf(here) === backendOf(lost)
    ? here
    : undefined;
}

/** Whether the lost item is the disable of this mount. */
export function disables({ id, lost }: LostItem, { uuid }: MountEntry): boolean {
  return id === uuid && lost === undefined;
}

/** Turns a lost new mount that this cluster has as `here` into a tune, because only the settings can differ. */
export function asTune(core: Core, item: LostItem, here: MountEntry): LostItem {
  const rule = mountRules(core).find((one): one is Collection => one.kind === 'tune');
  assert(rule !== undefined, 'tunes have a rule');
  return { ...item, rule, id: here.uuid, path: `/${enablingPath(here)}/tune`, was: null };
}

/**
 * The put-back rule of a lost new mount. Its rows have whole storage keys. `isCertain` is false if the mount may be older than
 * the loss window, and removed here since.
 */
export function newMountPutBack(
  { backends, replication }: Core,
  mount: MountEntry,
  isCertain: boolean,
): Omit<PutBack, 'pathOf'> {
  return {
    kind: 'mount',
    async plan({ tx, env, untouched }, rows) {
      if (await mountByUuid(tx, mount, mount.uuid)) return { action: 'write', state: 'same', apply() {} };
      const obstacle = await obstacleTo(tx, mount);
      const danger = obstacle ?? (isCertain && untouched ? undefined : PERHAPS_REMOVED);
      return {
        action: 'write',
        ...(danger === undefined ? { state: 'ready' } : { state: 'conflict', danger }),
        async apply() {
          if (obstacle !== undefined) throw badRequest(obstacle);
          await mustHaveNamespace(tx, mount);
          const pace = paceOf(env);
          if (mount.plugin) await replication.versionGate.use(tx, 'plugins');
          await storeMount(tx, mount, pace);
          const localPaths = backendAt(backends, mount)?.keys.localPaths;
          const view = localPaths && (await mountView(tx, mount, localPaths));
          for (const [key, value] of rows) {
            // The former primary may have used another storage layout, so drop its key prefix.
            if (value !== undefined && view !== undefined) view.put(key.split('/').slice(3).join('/'), value);
            else if (value !== undefined) tx.put(key, value);
            await pace();
          }
        },
      };
    },
  };
}

async function mustHaveNamespace(tx: ReadTx, { namespace }: MountEntry): Promise<void> {
  if (namespace && !(await liveChain(tx, namespace)))
    throw badRequest(`this cluster lacks its namespace: put back ${pathOfNamespace(namespace)} first`);
}

async function obstacleTo(tx: ReadTx, mount: MountEntry): Promise<string | undefined> {
  const conflicting = await conflictingMount(tx, mount, mount.path);
  if (conflicting !== undefined)
    return `this cluster has another mount at ${mountRequestPath(conflicting)}: move that one away first`;
  const [namespace] = (await descend(tx, tx.namespace, pathInNamespace(mount))).chain;
  if (namespace !== undefined) return `this cluster has a namespace at ${namespace.path}`;
  if (await mountByAccessorInCluster(tx, mount.accessor))
    return 'another mount of this cluster has its accessor';
  return (await isBeingDeleted(tx, mount))
    ? 'this cluster is still deleting the data of this mount; try again'
    : undefined;
}
