/**
 * The rule for old data that a put-back, a recovery or a read of a loaded snapshot brings back. It may return only under the
 * namespace and path where it was written, and only with the restrictions that applied there. Anything else needs a caller who
 * has rights over both locations, and who names the destination. A restore replaces the data together with its mounts and
 * policies, so this rule applies only to its stranded writes.
 */

import { paceOf, runPaced } from '../../base/pace.ts';
import { badRequest, deniedByPolicy } from '../../base/refusal.ts';
import { callerOf } from '../../model/logical/caller.ts';
import type { Caller } from '../../model/logical/context.ts';
import { enablingPath, type MountLocation, type Origin, sameLocation } from '../../model/mounts/location.ts';
import { type MountEntry, mountRequestPath } from '../../model/mounts/mount.ts';
import { descend } from '../../model/namespaces/registry.ts';
import type { Acl, Capability } from '../../model/policy/acl.ts';
import { aclBelow } from '../../model/policy/acl-below.ts';
import { findEscape, USE_CAPABILITIES } from '../../model/policy/escape.ts';
import { inNamespace } from '../../storage/barrier/namespace-view.ts';
import type { Core } from './core.ts';

/** Data that is about to take effect in a mount. */
export type ReturningData = {
  /** Where it was written, and each location that it then moved to with its mount. Empty when that is unknown. */
  readonly origins: readonly Origin[];
  readonly destination: MountLocation & Pick<MountEntry, 'type'>;
  /** Its API path below the mount. Absent when it is the mount itself, or all of its data. */
  readonly below?: string | undefined;
  /** Names a restriction that governed it, and that is not in force at the destination. */
  readonly lacks?: string | undefined;
};

/** The request that brings the data back. */
export type Requester = {
  readonly caller: Caller | undefined;
  /** The capabilities that count as rights over a location for this kind of request. */
  readonly capabilities: readonly Capability[];
  readonly namesDestination: boolean;
  /** What the caller can do about a refusal. */
  readonly remedy: string;
};

export const AFTER_MOVE = 'choose a time after the move of its mount, or ask an administrator';

/** Whether the destination is a location that never had the data. */
export function isDisplaced({ origins, destination }: ReturningData): boolean {
  return !origins.some((origin) => sameLocation(origin, destination));
}

/** The WAL entry of the move that first took the data to its destination. 0 if it was written there, or never was there. */
export function arrivalIndexOf({ origins, destination }: ReturningData): number {
  return origins.find((origin) => sameLocation(origin, destination))?.arrivalIndex ?? 0;
}

/** Returns why the data needs a caller with additional rights, or undefined if it needs none. */
export function returnRestriction(data: ReturningData): string | undefined {
  if (!isDisplaced(data)) return data.lacks;
  const [origin] = data.origins;
  const to = mountRequestPath(data.destination);
  if (origin === undefined) return `it may have been written at another path than ${to}`;
  const from = mountRequestPath(origin);
  return from === to
    ? `it was written in another namespace with the name ${origin.namespace?.path}`
    : `it was written at ${from}, and would return at ${to}`;
}

/**
 * Enforces the rule. Throws Refusal 400 if it needs a destination that was not named, or 403 if the caller lacks rights over one
 * of the locations.
 */
export async function authorizeReturn(core: Core, data: ReturningData, requester: Requester): Promise<void> {
  const objection = returnRestriction(data);
  if (objection === undefined) return;
  if (!requester.namesDestination) throw badRequest(`${objection}: ${requester.remedy}`);
  if (!(await hasRightsOverBoth(core, data, requester)))
    throw deniedByPolicy(
      `${objection}, and this token lacks the rights to override that: ${requester.remedy}`,
    );
}

/** The caller's rules for the paths in a folder, which is relative to the root namespace and need not exist. */
export function rulesBelow({ store, memory, env }: Core, { token }: Caller, folder: string): Promise<Acl> {
  return store.read(async (tx) => {
    const { chain, rest } = await descend(tx, undefined, folder);
    return aclBelow((await callerOf(inNamespace(tx, chain.at(-1)), memory, token, '', env)).acl, rest);
  });
}

async function hasRightsOverBoth(
  core: Core,
  data: ReturningData,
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
  const search = findEscape(await rulesAt(origin), await rulesAt(destination), USE_CAPABILITIES);
  return (await runPaced(search, paceOf(core.env))) === undefined;
}
