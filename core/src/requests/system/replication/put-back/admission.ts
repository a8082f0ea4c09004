/**
 * Decides whether a lost write may be put back. Its data must not become accessible to anyone
 * who had no access when it was written (the provenance rule, see kernel/provenance.ts). So a write waits while its mount is at
 * another path, or while a restriction (a lost write that took access away) is not in force here. Data is displaced if it would
 * return at another location than where it was written, and `lacks` names a missing restriction. An administrator can override
 * both by naming the write.
 */

import { namespaceId, sameNamespace } from '../../../../base/namespace.ts';
import { paceOf } from '../../../../base/pace.ts';
import { Refusal, withoutErrorList } from '../../../../base/refusal.ts';
import type { Caller } from '../../../../model/logical/context.ts';
import { type MountEntry, mountRequestPath } from '../../../../model/mounts/mount.ts';
import { listPolicies, type PolicyEntry } from '../../../../model/policy/policies.ts';
import type { LocatedStrandedSet } from '../../../../replication/operations/stranded-survey.ts';
import { inNamespace } from '../../../../storage/barrier/namespace-view.ts';
import type { Tx } from '../../../../storage/barrier/store.ts';
import type { Core } from '../../../kernel/core.ts';
import {
  arrivalIndexOf,
  authorizeReturn,
  isDisplaced,
  type ReturningData,
  returnRestriction,
} from '../../../kernel/provenance.ts';
import { type ApplyOutcome, type CommitMarks, deniedTo } from '../stranded/apply.ts';
import { keyOfOwner } from '../stranded/lost-changes.ts';
import type { InterimRules } from './interim-rules.ts';
import { policiesIn, policiesNamedIn, policiesOfGroups } from './login-policies.ts';
import { movedTo } from './of-mounts.ts';
import type { LostWrite, WritePlan } from './plan.ts';
import { Prerequisites } from './prerequisites.ts';
import { undoneByRecovery } from './recovered-mounts.ts';
import { ReusedPolicies } from './reused-policies.ts';
import { governsLogin, groupsOf, type LostRestriction, policyOf } from './revived-access.ts';
import { divergenceOf, WritesSince } from './writes-since.ts';

/** How a request has chosen a write. */
export type Choice = {
  readonly caller: Caller | undefined;
  /** The request names the write by its path or its ID, rather than with `all`. */
  readonly isNamed: boolean;
  /** The path of the mount that the request names as the destination. */
  readonly to?: string | undefined;
  /** The marks (put-back records) of the writes that are applied in the same transaction. */
  readonly together: CommitMarks;
};

/** Whether the same command also puts back a restriction, so that a list need not show a write as waiting for it. */
type IsPlanned = (restriction: LostRestriction) => boolean;

/** The lost restrictions, from this stranded set or an earlier one, that are not in force on this cluster. */
export type MissingRestrictions = {
  readonly restrictions: readonly LostRestriction[];
  /** The set's writes of policies, logins and identities. */
  readonly grants: readonly LostWrite[];
  /**
   * The lost writes of ACL policies, including those in lost namespaces and in the stranded sets that this one builds on. The
   * last write of a name counts.
   */
  readonly policies: readonly LostWrite[];
  /** The WAL range in which a policy or login had an intermediate version that put-back does not restore. */
  readonly interim: InterimRules;
  /** False when some are in a set that was dropped, or cannot be read. */
  readonly isKnown: boolean;
};

/** The data of a write, with the remedy for the problem in `lacks`. `remedy` is absent if it is to put back a restriction. */
type Examined = ReturningData & { readonly remedy?: string };

const REMEDY_REUSED_POLICY = 'give that policy another name, or have an administrator name this path';
const UNKNOWN =
  'the restrictions before it are unknown, because a stranded set was dropped or cannot be read';

/** Decides whether each lost write of one stranded set may be put back now. */
export class PutBackAdmission {
  readonly #prerequisites: Prerequisites;
  readonly #core: Core;
  readonly #isKnown: boolean;
  readonly #writesSince: WritesSince;
  readonly #reused: ReusedPolicies;
  /** The lost version of each policy, keyed by namespace ID and name. */
  readonly #lostPolicies = new Map<string, PolicyEntry | undefined>();

  constructor(
    core: Core,
    stranded: LocatedStrandedSet,
    { restrictions, grants, policies, interim, isKnown }: MissingRestrictions,
  ) {
    this.#core = core;
    this.#isKnown = isKnown;
    // A set with the cause `damage` holds entries that a repair replaced. They are not lost writes of clients, so they restrict
    // nothing.
    this.#prerequisites = new Prerequisites(
      core,
      stranded.set.cause === 'damage' ? [] : restrictions,
      grants,
      interim,
    );
    this.#writesSince = new WritesSince(core, stranded);
    this.#reused = new ReusedPolicies(core, divergenceOf(core, stranded));
    for (const write of policies) {
      const { name, lost } = policyOf(write) ?? {};
      this.#lostPolicies.set(`${namespaceId(write.owner.mount.namespace)} ${name}`, lost);
    }
  }

  /** Returns why the write must wait and what the operator can do, or undefined if it need not wait. */
  async reason(tx: Tx, write: LostWrite, plan: WritePlan, isPlanned: IsPlanned): Promise<string | undefined> {
    const data = await this.#examine(tx, write, plan, isPlanned);
    const objection = returnRestriction(data);
    return objection && `${objection}: ${remedyFor(write, data)}`;
  }

  /** Returns the outcome for a write that may not be applied in `tx`, or undefined if it may. */
  async refusal(
    tx: Tx,
    write: LostWrite,
    plan: WritePlan,
    { caller, isNamed, to, together }: Choice,
  ): Promise<ApplyOutcome | undefined> {
    const data = await this.#examine(tx, write, plan, () => false, together);
    const destination = mountRequestPath(data.destination);
    // Naming a write's path does not confirm a different destination, because another write may have been made at that same path.
    const isInPlace = !isDisplaced(data) || movedTo(write.item) !== undefined;
    try {
      await authorizeReturn(this.#core, data, {
        caller,
        capabilities: ['read', 'update'],
        namesDestination: to === destination || (isNamed && isInPlace),
        remedy: remedyFor(write, data),
      });
    } catch (error) {
      if (!(error instanceof Refusal) || error.status >= 500) throw error;
      return { result: 'conflict', reason: withoutErrorList(error.message), waits: true };
    }
    return data.below === undefined ? undefined : deniedTo(caller, destination + data.below);
  }

  async #examine(
    tx: Tx,
    write: LostWrite,
    plan: WritePlan,
    isPlanned: IsPlanned,
    together?: CommitMarks,
  ): Promise<Examined> {
    const { mount } = plan;
    const moved = movedTo(write.item);
    const destination = moved ?? mount;
    // A move also takes along what clients have written to the mount on this cluster.
    const origins = moved && (await this.#writesSince.mayInclude(mount)) ? [mount] : write.origins;
    const data = { origins: origins ?? [destination], destination, below: write.below };
    if (isDisplaced(data) || onlyRemoves(write, plan)) return data;
    if (!this.#isKnown) return { ...data, lacks: UNKNOWN };
    // Data that moved to the destination with its mount counts as written there at the time of the move.
    const arrived = { ...write, lastIndex: Math.max(write.lastIndex, arrivalIndexOf(data)) };
    for await (const restriction of this.#prerequisites.missing(tx, arrived, destination, together)) {
      if (isPlanned(restriction)) continue;
      const { kind, path } = restriction;
      return {
        ...data,
        lacks: `a lost restriction that governed it is not in force here (${kind} at ${path})`,
      };
    }
    const undone = await undoneByRecovery(tx, write);
    if (undone !== undefined) {
      const remedy = `review them, and have an administrator pass -to=${mountRequestPath(destination)}`;
      return { ...data, lacks: undone, remedy };
    }
    const { namespace } = destination;
    const lacks = await this.#reused.among(
      inNamespace(tx, namespace),
      await this.#policiesGiven(tx, write, plan, destination),
      async (name) => this.#lostPolicies.get(`${namespaceId(namespace)} ${name}`),
    );
    return lacks === undefined ? data : { ...data, lacks, remedy: REMEDY_REUSED_POLICY };
  }

  /** Returns the policies at the destination that the write would newly give to logins on this cluster. */
  async #policiesGiven(
    tx: Tx,
    write: LostWrite,
    { mount, isTouched }: WritePlan,
    destination: MountEntry,
  ): Promise<Iterable<string>> {
    const core = this.#core;
    const { how, owner, changes, item } = write;
    if (!governsLogin(destination, how.kind)) return [];
    const home = inNamespace(tx, destination.namespace);
    if (movedTo(item)) {
      if (sameNamespace(mount.namespace, destination.namespace)) return [];
      // Only a plugin can read its entries.
      if (mount.plugin !== undefined) return listPolicies(home);
      const view = await core.mounts.of(mount).view(inNamespace(tx, mount.namespace));
      return policiesNamedIn(core, view, mount, paceOf(core.env));
    }
    const names = [...(await policiesOfGroups(home, how.kind === 'member' ? groupsOf(write) : []))];
    for (const { key, value, wasDeleted } of changes) {
      const named = policiesIn(value);
      // If either cluster has replaced the entry, it may belong to another user, so its current policies do not count as held.
      const mayBeHeld = named.length > 0 && !isTouched && !wasDeleted;
      const held = mayBeHeld ? policiesIn(await tx.get(keyOfOwner(owner, key))) : [];
      names.push(...named.filter((name) => !held.includes(name)));
    }
    return names;
  }
}

/**
 * Whether a write only removes data or access. Deleting a policy does not qualify, because the policy may contain a deny rule.
 * Nor does a secret that was written and then deleted.
 */
export function onlyRemoves({ how, changes, owner }: LostWrite, { action }: WritePlan): boolean {
  if (owner.isLost && how.kind === 'mount') return changes.length === 0;
  if (action === 'write' || action === 'undelete' || how.kind === 'policy') return false;
  return !changes.some(({ was, value }) => value !== undefined && !was);
}

function remedyFor(write: LostWrite, data: Examined): string {
  if (data.remedy !== undefined) return data.remedy;
  const to = mountRequestPath(data.destination);
  if (!isDisplaced(data)) return 'put that back first, or have an administrator name this path';
  if (movedTo(write.item))
    return 'the mount may have been written to or moved since, so an administrator must confirm this move';
  return `put back the lost move first, move the mount back, or have an administrator pass -to=${to}`;
}
