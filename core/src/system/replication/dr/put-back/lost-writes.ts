/** The changes of a stranded set by the paths that clients wrote, and how each stands against this cluster. */
import type { Tx } from '../../../../barrier/store.ts';
import { toHex, utf8 } from '../../../../base/bytes.ts';
import { mapInTurns, paceOf } from '../../../../base/pace.ts';
import { badRequest } from '../../../../base/refusal.ts';
import { isOfMembers } from '../../../../identity/keys.ts';
import type { Core } from '../../../../kernel/core.ts';
import { SYSTEM_MOUNT } from '../../../../kernel/system-mount.ts';
import type { PutBack, PutBackPlan } from '../../../../logical/lost-writes.ts';
import { removedBy } from '../../../../mounts/deletions.ts';
import { mountRequestPath } from '../../../../mounts/mount.ts';
import { mountByUuid } from '../../../../mounts/table.ts';
import type { KeptSet } from '../../../../replication/sync/stranded-survey.ts';
import { type LostChange, lostChanges, mendingOf, type Owner, storedHash } from '../stranded/lost-changes.ts';
import { hasMark, markKey, putMark } from '../stranded/marks.ts';
import { Left } from './left.ts';
import { groupPutBack, IDENTITY_PUT_BACK } from './of-identity.ts';
import { lostMounts, mountPutBack, pathOfMount } from './of-mounts.ts';
import { SYSTEM_PUT_BACK } from './of-system.ts';

export type LostWrite = {
  readonly path: string;
  readonly owner: Owner;
  readonly how: Omit<PutBack, 'pathOf'>;
  readonly changes: LostChange[];
  /** Key of its mark. */
  readonly mark: string;
  /** Of a write that may have no changes of its own. */
  readonly time?: number | undefined;
  /** The former primary disabled its mount, and that stays lost. */
  readonly isOfDisabled?: boolean;
};

/** `done`: an operator put it back, and this cluster has changed it since. */
export type Plan = Omit<PutBackPlan, 'state'> & { readonly state: PutBackPlan['state'] | 'done' };

/** `id` stays when the mount moves, and differs for a mount that was made anew at the same path. */
type Place = Pick<LostWrite, 'path' | 'how'> & { readonly id: string };

const CAS_DIGITS = 16;
const OF_DISABLED = 'a lost write disabled its whole mount, which clients of this cluster may still use';

/** The writes whose paths are `chosen`: new mounts, then the others in the order of the log. */
export async function lostWrites(
  core: Core,
  kept: KeptSet,
  chosen: (path: string) => boolean,
): Promise<{ readonly writes: readonly LostWrite[]; readonly left: Left }> {
  const writes = new Map<string, LostWrite>();
  const writeAt = (place: Place, owner: Owner, time?: number) => {
    const write = writes.get(place.id) ?? {
      ...place,
      owner,
      time,
      changes: [],
      mark: markKey(core, kept.set.id, place.id),
    };
    writes.set(place.id, write);
    return write;
  };
  const mounts = await lostMounts(core, kept);
  const ofMounts = new Map<string, LostWrite>();
  for (const lost of mounts.filter(({ mount }) => chosen(pathOfMount(mount)))) {
    const { mount, time } = lost;
    const owner = { mount, backend: undefined, prefix: '', isLost: true };
    ofMounts.set(
      mount.uuid,
      writeAt({ id: mount.uuid, path: pathOfMount(mount), how: mountPutBack(lost) }, owner, time),
    );
  }
  const left = new Left();
  left.add('mount', -mounts.length);
  const wants = (owner: Owner | undefined, key: string) => {
    const place = owner && placeOf(owner, key);
    if (place !== undefined) return chosen(place.path);
    if (owner?.isLost) return ofMounts.has(owner.mount.uuid);
    left.count(owner, key);
    return false;
  };
  const pace = paceOf(core.env);
  const disabled = new Set<string>();
  for (const change of await lostChanges(core, kept, {
    wants,
    sees: ({ ops }) => {
      for (const uuid of removedBy(ops)) disabled.add(uuid);
    },
    lostMounts: mounts.map(({ mount }) => mount),
  })) {
    const { owner, key } = change;
    const place = placeOf(owner, key);
    if (place !== undefined) writeAt(place, owner).changes.push(change);
    else ofMounts.get(owner.mount.uuid)?.changes.push({ ...change, key: owner.prefix + key });
    await pace();
  }
  const all = [...writes.values()];
  const groups = all.filter(({ how }) => how.kind === 'group').map(({ changes }) => changes[0]?.value);
  const ofGroups = await groupPutBack(core, kept, groups);
  return {
    writes: await mapInTurns(all, pace, (write) => ({
      ...write,
      how: write.how.kind === 'group' ? ofGroups : write.how,
      isOfDisabled: disabled.has(write.owner.mount.uuid),
    })),
    left,
  };
}

/** Undefined when the write holds nothing to put back. */
export async function planOf(
  core: Core,
  tx: Tx,
  { owner, how, changes, mark, isOfDisabled }: LostWrite,
): Promise<Plan | undefined> {
  const at = await mendingOf(core, tx, owner, changes);
  const plan = at && (await how.plan(at, new Map(changes.map(({ key, value }) => [key, value]))));
  if (plan === undefined || plan.state === 'same') return plan;
  const isCollateral = isOfDisabled && plan.action !== 'write';
  return {
    ...plan,
    state: (await hasMark(tx, mark)) ? 'done' : isCollateral ? 'conflict' : plan.state,
    ...(isCollateral && { danger: OF_DISABLED }),
    async apply() {
      await plan.apply();
      if (owner.isLost && (await mountByUuid(tx, owner.mount, owner.mount.uuid)) === undefined)
        throw badRequest(`this cluster lacks its mount: put back ${pathOfMount(owner.mount)} first`);
      putMark(tx, mark);
    },
  };
}

/** Names the state here that a plan replaces. It is a hash over ciphertext, so it tells nothing of a value. */
export async function casOf(
  core: Core,
  tx: Tx,
  { path, owner, changes }: LostWrite,
  plan: Plan,
): Promise<string> {
  const hashes = [path];
  for (const key of new Set([...changes.map(({ key }) => key), ...(plan.replaces ?? [])]))
    hashes.push(await storedHash(core, tx, owner.prefix + key));
  return toHex(core.env.crypto.sha256(utf8(hashes.join()))).slice(0, CAS_DIGITS);
}

export function placeOf({ mount, backend }: Owner, key: string): Place | undefined {
  const ofMount = isOfMembers(key) ? IDENTITY_PUT_BACK : [backend?.putBack];
  for (const how of mount === SYSTEM_MOUNT ? SYSTEM_PUT_BACK : ofMount) {
    const below = how?.pathOf(key, mount);
    if (how !== undefined && below !== undefined)
      return { id: `${mount.uuid}/${below}`, path: mountRequestPath(mount) + below, how };
  }
  return undefined;
}
