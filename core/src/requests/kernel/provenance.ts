/**
 * The rule for data that returns from the past, by a put-back, a recovery or a read of a loaded snapshot. It returns only under the
 * namespace and path where it was written, and only with the restrictions that governed it there. Anything else needs a caller who
 * has rights over both places, and who names the destination.
 *
 * A restore replaces the data together with its mounts and policies, so only its stranded writes come here.
 */

import { paceOf, runPaced } from '../../base/pace.ts';
import { badRequest, deniedByPolicy } from '../../base/refusal.ts';
import { callerOf } from '../../model/logical/caller.ts';
import type { Caller } from '../../model/logical/context.ts';
import { enablingPath, type MountLocation, sameLocation } from '../../model/mounts/location.ts';
import { type MountEntry, mountRequestPath } from '../../model/mounts/mount.ts';
import { descend } from '../../model/namespaces/registry.ts';
import type { Acl, Capability } from '../../model/policy/acl.ts';
import { aclBelow } from '../../model/policy/acl-below.ts';
import { findEscape, USING } from '../../model/policy/escape.ts';
import { inNamespace } from '../../storage/barrier/namespace-view.ts';
import type { Core } from './core.ts';

/** Data that is about to take effect in a mount. */
export type Return = {
  /** Where it was written, and each location that it then moved to with its mount. Empty when that is unknown. */
  readonly origins: readonly MountLocation[];
  readonly destination: MountLocation & Pick<MountEntry, 'type'>;
  /** Its API path below the mount. Absent when it is the mount itself, or all of its data. */
  readonly below?: string | undefined;
  /** Names a restriction that governed it, and that is not in force at the destination. */
  readonly lacks?: string | undefined;
};

/** The request that asks for it. */
export type Requester = {
  readonly caller: Caller | undefined;
  /** What rights over a place are for this kind of request. */
  readonly capabilities: readonly Capability[];
  readonly namesDestination: boolean;
  /** What the caller can do about a refusal. */
  readonly remedy: string;
};

export const AFTER_MOVE = 'choose a time after the move of its mount, or ask an administrator';

/** Whether the destination is a location that never had the data. */
export function isDisplaced({ origins, destination }: Return): boolean {
  return !origins.some((origin) => sameLocation(origin, destination));
}

/** Why the data does not return for everybody who may ask for it; undefined when it does. */
export function objectionTo(data: Return): string | undefined {
  if (!isDisplaced(data)) return data.lacks;
  const [origin] = data.origins;
  const to = mountRequestPath(data.destination);
  if (origin === undefined) return `it may have been written at another path than ${to}`;
  const from = mountRequestPath(origin);
  return from === to
    ? `it was written in another namespace with the name ${origin.namespace?.path}`
    : `it was written at ${from}, and would return at ${to}`;
}

/** Refusal 400 when the rule needs a destination that was not named, 403 when the caller lacks rights over one of the places. */
export async function admitReturn(core: Core, data: Return, requester: Requester): Promise<void> {
  const objection = objectionTo(data);
  if (objection === undefined) return;
  if (!requester.namesDestination) throw badRequest(`${objection}: ${requester.remedy}`);
  if (!(await hasRightsOverBoth(core, data, requester)))
    throw deniedByPolicy(
      `${objection}, and this token lacks the rights to override that: ${requester.remedy}`,
    );
}

/** The caller's rules for the paths in a folder, which counts from the root namespace and need not exist. */
export function rulesBelow({ store, memory, env }: Core, { token }: Caller, folder: string): Promise<Acl> {
  return store.read(async (tx) => {
    const { chain, rest } = await descend(tx, undefined, folder);
    return aclBelow((await callerOf(inNamespace(tx, chain.at(-1)), memory, token, '', env)).acl, rest);
  });
}

async function hasRightsOverBoth(
  core: Core,
  data: Return,
  { caller, capabilities }: Requester,
): Promise<boolean> {
  if (caller === undefined) return false;
  if (caller.acl.root) return true;
  const { destination, below } = data;
  const origin = isDisplaced(data) ? data.origins[0] : destination;
  if (origin === undefined) return false;
  const rulesAt = (location: MountLocation) => rulesBelow(core, caller, mountRequestPath(location));
  for (const location of [origin, destination]) {
    const folder = location.namespace?.path ?? '';
    const rule =
      below === undefined
        ? (await rulesBelow(core, caller, folder)).permissions({
            path: enablingPath(location).slice(folder.length),
          })
        : (await rulesAt(location)).permissions({ path: below });
    if (!capabilities.every((one) => rule?.capabilities.has(one))) return false;
  }
  // A secret is read at its own path. A key, a role or a mount is also used at others.
  if (origin === destination || (below !== undefined && destination.type === 'kv')) return true;
  const search = findEscape(await rulesAt(origin), await rulesAt(destination), USING);
  return (await runPaced(search, paceOf(core.env))) === undefined;
}
