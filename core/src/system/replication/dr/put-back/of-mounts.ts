/**
 * Mounts that the loss window made. One comes back under its old uuid and accessor, in one record with all rows that are no
 * writes of their own: its settings, issuers and salts.
 */
import type { Tx } from '../../../../barrier/store.ts';
import { paceOf } from '../../../../base/pace.ts';
import { badRequest } from '../../../../base/refusal.ts';
import type { Core } from '../../../../kernel/core.ts';
import { SYSTEM_MOUNT } from '../../../../kernel/system-mount.ts';
import type { PutBack } from '../../../../logical/lost-writes.ts';
import { isBeingDeleted } from '../../../../mounts/deletions.ts';
import { type MountEntry, mountRequestPath } from '../../../../mounts/mount.ts';
import { isListKey, mountsOfList } from '../../../../mounts/stored-table.ts';
import { mountByAccessor, mountByUuid, mountInTheWay, storeMount } from '../../../../mounts/table.ts';
import type { KeptSet } from '../../../../replication/sync/stranded-survey.ts';
import { type LostChange, lostChanges, storedHash } from '../stranded/lost-changes.ts';
import { hasMark, markKey } from '../stranded/marks.ts';

export type LostMount = {
  readonly mount: MountEntry;
  readonly time: number | undefined;
  /** False when it may be older than the loss window, and removed here since. */
  readonly isCertain: boolean;
};

const PERHAPS_REMOVED =
  'this cluster has changed its mounts since the failover: if it removed this one, only the data of the loss window comes back';

export function pathOfMount({ table, path }: MountEntry): string {
  return `sys/${table}/${path.slice(0, -1)}`;
}

export async function lostMounts(core: Core, kept: KeptSet): Promise<readonly LostMount[]> {
  if (!kept.set.complete) return [];
  const firsts = new Map<string, LostChange>();
  const lists = await lostChanges(core, kept, {
    wants: (owner, key) => owner?.mount === SYSTEM_MOUNT && isListKey(key),
    first: (change) => firsts.set(change.key, change),
  });
  const found: LostMount[] = [];
  for (const last of lists)
    found.push(
      ...(await core.store.read((tx) => madeBetween(core, tx, kept, firsts.get(last.key) ?? last, last))),
    );
  return found;
}

/** The set lacks the list from before its first change. That change has added the last mount, or none. */
async function madeBetween(
  core: Core,
  tx: Tx,
  { set }: KeptSet,
  first: LostChange,
  last: LostChange,
): Promise<readonly LostMount[]> {
  const pace = paceOf(core.env);
  const early = first.value && mountsOfList(first.value);
  await pace();
  const late = last.value && mountsOfList(last.value);
  if (early === undefined || late === undefined) return [];
  const known = new Set(early.map(({ uuid }) => uuid));
  const made = late
    .filter(({ uuid }) => !known.has(uuid))
    .map((mount) => ({ mount, time: last.time, isCertain: true }));
  const mount = late.find(({ uuid }) => uuid === early.at(-1)?.uuid);
  if (mount === undefined) return made;
  const wasPutBack = await hasMark(tx, markKey(core, set.id, mount.uuid));
  if (!wasPutBack && (await mountByUuid(tx, mount, mount.uuid)) !== undefined) return made;
  return [
    { mount, time: first.time, isCertain: first.was === (await storedHash(core, tx, first.key)) },
    ...made,
  ];
}

/** Its rows have whole storage keys. */
export function mountPutBack({ mount, isCertain }: LostMount): Omit<PutBack, 'pathOf'> {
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
          const pace = paceOf(env);
          await storeMount(tx, mount, { pace });
          for (const [key, value] of rows) {
            if (value !== undefined) tx.put(key, value);
            await pace();
          }
        },
      };
    },
  };
}

async function obstacleTo(tx: Tx, mount: MountEntry): Promise<string | undefined> {
  const inTheWay = await mountInTheWay(tx, mount.table, mount.path);
  if (inTheWay !== undefined)
    return `this cluster has another mount at ${mountRequestPath(inTheWay)}: move that one away first`;
  if (await mountByAccessor(tx, mount.accessor)) return 'another mount of this cluster has its accessor';
  return (await isBeingDeleted(tx, mount))
    ? 'this cluster is still deleting the data of this mount; try again'
    : undefined;
}
