/** The changes of a stranded set by the paths that clients wrote, and how each stands against this cluster. */
import type { Tx } from '../../../../barrier/store.ts';
import { toHex, utf8 } from '../../../../base/bytes.ts';
import { paceOf } from '../../../../base/pace.ts';
import type { Core } from '../../../../kernel/core.ts';
import { SYSTEM_MOUNT } from '../../../../kernel/system-mount.ts';
import type { PutBack, PutBackPlan } from '../../../../logical/lost-writes.ts';
import { mountRequestPath } from '../../../../mounts/mount.ts';
import type { KeptSet } from '../../../../replication/sync/stranded-survey.ts';
import { type LostChange, lostChanges, mendingOf, type Owner, storedHash } from '../stranded/lost-changes.ts';
import { SYSTEM_PUT_BACK } from './of-system.ts';

export type LostWrite = {
  readonly path: string;
  readonly owner: Owner;
  readonly how: PutBack;
  readonly changes: LostChange[];
};

const CAS_DIGITS = 16;

/** The writes whose paths are `chosen`, in the order of the log, and how many changes belong to no path. */
export async function lostWrites(
  core: Core,
  kept: KeptSet,
  chosen: (path: string) => boolean,
): Promise<{ readonly writes: readonly LostWrite[]; readonly others: number }> {
  let others = 0;
  const wants = (owner: Owner | undefined, key: string) => {
    const place = owner && placeOf(owner, key);
    if (place === undefined) others += 1;
    return place !== undefined && chosen(place.path);
  };
  const changes = await lostChanges(core, kept, { wants });
  const pace = paceOf(core.env);
  const byPath = new Map<string, LostWrite>();
  for (const change of changes) {
    const place = placeOf(change.owner, change.key);
    if (place === undefined) continue;
    if (!byPath.has(place.path)) byPath.set(place.path, { ...place, owner: change.owner, changes: [] });
    byPath.get(place.path)?.changes.push(change);
    await pace();
  }
  return { writes: [...byPath.values()], others };
}

/** Undefined when the write holds nothing to put back. */
export async function planOf(
  core: Core,
  tx: Tx,
  { owner, how, changes }: LostWrite,
): Promise<PutBackPlan | undefined> {
  const at = await mendingOf(core, tx, owner, changes);
  return at && how.plan(at, new Map(changes.map(({ key, value }) => [key, value])));
}

/** Names the state here that a plan replaces. It is a hash over ciphertext, so it tells nothing of a value. */
export async function casOf(
  core: Core,
  tx: Tx,
  { path, owner, changes }: LostWrite,
  plan: PutBackPlan,
): Promise<string> {
  const hashes = [path];
  for (const key of new Set([...changes.map(({ key }) => key), ...(plan.replaces ?? [])]))
    hashes.push(await storedHash(core, tx, owner.prefix + key));
  return toHex(core.env.crypto.sha256(utf8(hashes.join()))).slice(0, CAS_DIGITS);
}

function placeOf({ mount, backend }: Owner, key: string): Pick<LostWrite, 'path' | 'how'> | undefined {
  for (const how of mount === SYSTEM_MOUNT ? SYSTEM_PUT_BACK : [backend?.putBack]) {
    const below = how?.pathOf(key, mount);
    if (how !== undefined && below !== undefined) return { path: mountRequestPath(mount) + below, how };
  }
  return undefined;
}
