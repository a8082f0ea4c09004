/**
 * Applies the lost restrictions that only take access away, for a rejoin and for a restore. The put-back rules decide which those
 * are (`Restriction.narrow`).
 *
 * Invariants: nothing here grants access, deletes a secret or a key, or overwrites what this cluster has decided since. A repeated
 * run changes nothing more. It needs only the storage, so it can also run on data that does not serve yet.
 */

import type { Signal } from '../../../../base/env.ts';
import { namespacePath } from '../../../../base/namespace.ts';
import { Refusal } from '../../../../base/refusal.ts';
import type { LocatedStrandedSet } from '../../../../replication/operations/stranded-survey.ts';
import type { Core } from '../../../kernel/core.ts';
import { policiesIn } from '../put-back/login-policies.ts';
import { mountWrites } from '../put-back/lost-writes.ts';
import { type Finding, restrictionsIn } from '../put-back/restrictions.ts';
import { governsLogin, policyOf } from '../put-back/revived-access.ts';
import { inBatches } from './apply.ts';
import { keyOfOwner } from './lost-changes.ts';
import { revivedLogins, revokeOrphans } from './revived-logins.ts';

export type Narrowed = {
  readonly applied: readonly Finding[];
  readonly failed: readonly (Finding & { readonly reason: string })[];
  /** The number of tokens that were revoked because a revived credential had obtained them. */
  readonly logins: number;
};

/** Applies what only narrows access. Throws Refusal if the set cannot be read. */
export async function applyRestrictions(
  core: Core,
  stranded: LocatedStrandedSet,
  signal?: Signal,
): Promise<Narrowed> {
  const { set } = stranded;
  const { noted, grants, revokedSince } = await restrictionsIn(
    core,
    stranded,
    await mountWrites(core, stranded, []),
  );
  const needed = await policiesOfWaiting(core, noted);
  const chosen = noted.filter((finding) => finding.narrows && !deletesOneOf(needed, finding));
  // The logins are identified by comparing the credentials, so they go first. The second pass gets those made meanwhile.
  const revokeLogins = await revivedLogins(core, set, grants, chosen);
  const early = await revokeLogins();
  const apply = (findings: readonly Finding[]) =>
    inBatches(core.env, [...Map.groupBy(findings, ({ source }) => source).values()], (ofWrite) => {
      if (signal?.aborted) throw signal.reason;
      return applyTogether(core, ofWrite);
    });
  // Deleting an entity or a group also changes the groups that contain it, which would then count as changed by this cluster.
  const isLast = ({ kind, action }: Finding) =>
    action === 'delete' && (kind === 'entity' || kind === 'group');
  const outcomes = [
    ...(await apply(chosen.filter((one) => !isLast(one)))),
    ...(await apply(chosen.filter(isLast))),
  ];
  const late = chosen.length > 0 ? await revokeLogins() : 0;
  // The tokens of restored data are older than its revocations.
  const orphans = set.cause === 'restore' ? 0 : await revokeOrphans(core, set, revokedSince, signal);
  return {
    applied: outcomes.flatMap(({ applied }) => applied),
    failed: outcomes.flatMap(({ failed }) => failed),
    logins: early + late + orphans,
  };
}

/**
 * Returns the policies, each with its namespace's path, that roles, users and groups name until a waiting write is put back. Deleting
 * one would apply half of a rename.
 */
async function policiesOfWaiting(
  { store, env }: Core,
  noted: readonly Finding[],
): Promise<ReadonlySet<string>> {
  const waiting = noted.filter(({ narrows, owner, kind }) => !narrows && governsLogin(owner.mount, kind));
  const named = await inBatches(env, waiting, async ({ owner, source }) => {
    const keys = 'changes' in source ? source.changes.map(({ key }) => keyOfOwner(owner, key)) : [];
    const stored = await store.read((tx) => Promise.all(keys.map((key) => tx.get(key))));
    return stored
      .flatMap((value) => policiesIn(value))
      .map((name) => namespacePath(owner.mount.namespace) + name);
  });
  return new Set(named.flat());
}

function deletesOneOf(policies: ReadonlySet<string>, { action, owner, source }: Finding): boolean {
  const name = action === 'delete' ? policyOf(source)?.name : undefined;
  return name !== undefined && policies.has(namespacePath(owner.mount.namespace) + name);
}

/** Applies the restrictions of one write. All are found first: after one of them, this cluster has changed the item. */
async function applyTogether(
  { store }: Core,
  findings: readonly Finding[],
): Promise<Omit<Narrowed, 'logins'>> {
  try {
    return await store.transact(async (tx) => {
      const found = await Promise.all(findings.map(({ findIn }) => findIn(tx)));
      for (const one of found) await one?.narrow?.();
      return { applied: findings.filter((_, at) => found[at]?.narrow !== undefined), failed: [] };
    });
  } catch (error) {
    if (!(error instanceof Refusal)) throw error;
    return { applied: [], failed: findings.map((finding) => ({ ...finding, reason: error.message })) };
  }
}
