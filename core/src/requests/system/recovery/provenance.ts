/**
 * Authorization checks that keep a recovery from exposing data to anyone who could not access it where and when it was stored
 * (the provenance rule, see kernel/provenance.ts). Each `admit` function throws if the caller may not proceed. `lacks` describes
 * a restriction that protected the data and would not be in force after the recovery. `past` refers to the snapshot and `now` to
 * the live data. `later` has the writes since the snapshot: a recovery keeps the keys and credentials among them.
 */

import { type Bytes, sameValue } from '../../../base/bytes.ts';
import { namespacePath } from '../../../base/namespace.ts';
import { Refusal } from '../../../base/refusal.ts';
import { familyOf } from '../../../model/logical/key-table.ts';
import type { RecoveryPlan, WritesSinceSnapshot } from '../../../model/logical/recovery.ts';
import { enablingPath, sameLocation } from '../../../model/mounts/location.ts';
import { type MountEntry, mountRequestPath } from '../../../model/mounts/mount.ts';
import { descend, namespaceById, sourceSince } from '../../../model/namespaces/registry.ts';
import { mayAllowMore } from '../../../model/policy/grants.ts';
import { POLICY_PREFIX, type PolicyEntry } from '../../../model/policy/policies.ts';
import { roleOnlyWidens } from '../../../model/policy/widening.ts';
import { getJson, parseJsonEntry } from '../../../storage/barrier/json-entry.ts';
import { eachKey } from '../../../storage/barrier/listing.ts';
import { inNamespace } from '../../../storage/barrier/namespace-view.ts';
import type { Tx } from '../../../storage/barrier/store.ts';
import { AFTER_MOVE, authorizeReturn, type Requester, type ReturningData } from '../../kernel/provenance.ts';
import type { Pair } from '../../kernel/snapshots/counterparts.ts';
import { policiesIn, policiesNamedIn, policiesOfGroups } from '../replication/put-back/login-policies.ts';
import { PutBackRules } from '../replication/put-back/rules.ts';
import { type Comparison, ownerFor, rolledBack, viewFor } from './comparison.ts';
import type { CopiedWrite, RuleChange } from './later-writes.ts';
import type { RecoveryRun } from './task.ts';

type CallerContext = Comparison & Pick<RecoveryRun, 'caller'>;
type HistoryContext = CallerContext & Pick<RecoveryRun, 'history'>;

/** An item's path below the mount, and the function that plans its recovery. */
type Item = { readonly below: string; readonly planIn: (tx: Tx) => Promise<RecoveryPlan> };

const SCAN_PAGE_KEYS = 256;

const REMEDY_LATER_KEYS =
  'the mount got keys or credentials there after the snapshot. Choose a time after its move, and recover it at that path';
const REMEDY_LOST_RESTRICTIONS =
  'repeat the lost restrictions with "holdfast operator dr put-back", or ask an administrator';
const REMEDY_REUSED_POLICY = 'give that policy another name, or ask an administrator';
const REMEDY_EARLIER_RECOVERY = 'choose the time of that recovery, or ask an administrator';
const REMEDY_LATER_TIME = 'choose a time after that change, or ask an administrator';

/**
 * Checks the provenance rule for recovered data. By default the caller counts as having chosen the destination; `more` overrides
 * that and the remedy that the error suggests.
 */
export function admitRecovery(
  { core, caller }: CallerContext,
  data: ReturningData,
  more: Partial<Requester> = {},
): Promise<void> {
  const capabilities =
    data.below === undefined ? (['read', 'update'] as const) : (['read', 'recover'] as const);
  return authorizeReturn(core, data, {
    caller,
    capabilities,
    namesDestination: true,
    remedy: AFTER_MOVE,
    ...more,
  });
}

/**
 * Checks that the restrictions of the snapshot's time are in force here. A failover or a restore may have lost them, or a
 * recovery may have undone them.
 */
export async function admitSnapshot(run: HistoryContext, now: MountEntry, below?: string): Promise<void> {
  if (run.caller.acl.root) return;
  const data = { origins: [now], destination: now, below };
  await admitRecovery(
    run,
    { ...data, lacks: await run.history.lacks(run) },
    { remedy: REMEDY_LOST_RESTRICTIONS },
  );
  await admitRecovery(
    run,
    { ...data, lacks: await recoveredEarlier(run, now) },
    { remedy: REMEDY_EARLIER_RECOVERY },
  );
}

/**
 * Describes an enclosing namespace that was itself recovered after the snapshot, to an earlier state. It may have policies or
 * logins that were removed before the snapshot.
 */
async function recoveredEarlier(
  { live, past, snapshot }: Comparison,
  { namespace }: MountEntry,
): Promise<string | undefined> {
  for (const entry of (await descend(live, undefined, namespacePath(namespace))).chain) {
    if (entry.originId === undefined || (await namespaceById(past, entry.id))) continue;
    const sourceId = sourceSince(entry, snapshot);
    if (sourceId === undefined || !(await namespaceById(past, sourceId)))
      return `the namespace ${entry.path} was recovered as of another time, and may have policies or logins that were removed before this one`;
  }
  return undefined;
}

/** Checks what a recovery takes from the writes that followed the snapshot. `item` is absent for the whole mount. */
export async function admitLaterWrites(
  run: HistoryContext,
  mounts: Pair<MountEntry>,
  later: WritesSinceSnapshot,
  item?: Item,
): Promise<void> {
  const below = item?.below;
  await admitSnapshot(run, mounts.now, below);
  await admitLaterLocations(run, mounts, later);
  if (item && !later.isKnown) await admitUnknownHolder(run, mounts, item);
  await admitLaterHolders(run, mounts, later, below);
  if (!run.caller.acl.root) await admitPolicyNames(run, mounts, item);
  if (below === undefined) await admitLaterKeys(run, mounts, later);
}

/** Checks where the later keys and credentials were written. They are recovered too, and their mount may have been elsewhere then. */
async function admitLaterLocations(
  run: HistoryContext,
  { past, now }: Pair<MountEntry>,
  later: WritesSinceSnapshot,
): Promise<void> {
  if (!run.history.hasMoved(past)) return;
  const admitted = new Set<string>();
  for (const { origins } of run.history.copiedWrites(past, later)) {
    await run.pace();
    const name = JSON.stringify(origins);
    // The rights over the snapshot's own data are checked separately.
    if (admitted.has(name) || origins.some((origin) => sameLocation(origin, past))) continue;
    const isRenamed = mountRequestPath(now) !== mountRequestPath(past);
    await admitRecovery(
      run,
      { origins, destination: now },
      { namesDestination: isRenamed, remedy: REMEDY_LATER_KEYS },
    );
    admitted.add(name);
  }
}

/**
 * Checks for a change of holder. A user or a role keeps its last credential, and gets the policies of the snapshot. If its name
 * was given to somebody else meanwhile, that person would get them. `below` narrows the check to one item.
 */
async function admitLaterHolders(
  run: CallerContext,
  { past, now }: Pair<MountEntry>,
  later: WritesSinceSnapshot,
  below?: string,
): Promise<void> {
  if (past.table !== 'auth') return;
  const [rules, owner] = [new PutBackRules(run.core), ownerFor(run.core, now)];
  const view = await viewFor(run.core, run.past, past);
  const name = below?.slice(below.lastIndexOf('/'));
  for (const [key, writes] of later.writes) {
    if (name !== undefined && !key.endsWith(name)) continue;
    await run.pace();
    const deletion = writes.findIndex(({ value }) => value === undefined);
    const successor = deletion < 0 ? undefined : writes.slice(deletion).findLast(({ value }) => value)?.value;
    if (successor === undefined || !familyOf(owner.backend?.keys, key)?.needsLaterWrites) continue;
    if (!hasMorePolicies(await view.get(key), successor)) continue;
    const { path } = rules.ruling({ owner, key, value: () => successor });
    if (below !== undefined && path !== mountRequestPath(now) + below) continue;
    const lacks = `${path} was deleted and created again, and its new credential would get the former policies`;
    const data = { origins: [now], destination: now, below: path.slice(mountRequestPath(now).length), lacks };
    await admitRecovery(run, data, { remedy: REMEDY_LATER_TIME });
  }
}

/** Checks for a change of holder when the history is unknown: a new credential may then belong to another holder. */
async function admitUnknownHolder(
  run: CallerContext,
  { now }: Pair<MountEntry>,
  { below, planIn }: Item,
): Promise<void> {
  if (now.table !== 'auth') return;
  const { here, withLaterCredential } = await rolledBack(run.core, planIn);
  if (here === undefined || !hasMorePolicies(withLaterCredential, here)) return;
  const lacks = `${mountRequestPath(now)}${below} has a new credential, which may be somebody else's, and would get the former policies`;
  await admitRecovery(run, { origins: [now], destination: now, below, lacks }, { remedy: REMEDY_LATER_TIME });
}

/** Checks for reused policy names: a login gets whichever policy has the name now. */
async function admitPolicyNames(
  run: HistoryContext,
  { past, now }: Pair<MountEntry>,
  item?: Item,
): Promise<void> {
  const { core, history, pace } = run;
  if (now.table !== 'auth' && now.type !== 'identity') return;
  const names = item
    ? await policiesGiven(run, { past, now }, item)
    : await policiesNamedIn(core, await viewFor(core, run.past, past), past, pace);
  const lacks = await history.reusedPolicies.among(inNamespace(run.live, now.namespace), names, (name) =>
    getJson<PolicyEntry>(inNamespace(run.past, past.namespace), POLICY_PREFIX + name),
  );
  const data = { origins: [now], destination: now, below: item?.below, lacks };
  await admitRecovery(run, data, { remedy: REMEDY_REUSED_POLICY });
}

/**
 * Returns the policies that an item lacks now and would have after its recovery, including those that it gets by rejoining
 * groups.
 */
function policiesGiven(
  { core, past }: Comparison,
  mounts: Pair<MountEntry>,
  { planIn }: Item,
): Promise<readonly string[]> {
  return rolledBack(core, async (tx) => {
    const { here, isSame, apply, rejoinedGroups = [] } = await planIn(tx);
    if (isSame) return [];
    await apply();
    const held = policiesIn(here);
    const own = policiesIn((await planIn(tx)).here).filter((name) => !held.includes(name));
    if (rejoinedGroups.length === 0) return own;
    // A policy that was added to a group since the snapshot is meant for all its members, so it is not counted.
    const former = await policiesOfGroups(inNamespace(past, mounts.past.namespace), rejoinedGroups);
    const present = await policiesOfGroups(inNamespace(tx, mounts.now.namespace), rejoinedGroups);
    return own.concat(present.filter((name) => former.includes(name)));
  }).catch((error: unknown) => {
    // The recovery itself meets the same refusal, and reports it.
    if (error instanceof Refusal && error.status === 400) return [];
    throw error;
  });
}

function hasMorePolicies(document: Bytes | undefined, than: Bytes): boolean {
  const held = policiesIn(than);
  return policiesIn(document).some((policy) => !held.includes(policy));
}

/**
 * Checks that no later key returns under older, wider rules. A whole mount gets its later keys, but the roles of the snapshot.
 * With its namespace it also gets the policies and the auth methods of the snapshot.
 */
export async function admitLaterKeys(
  run: HistoryContext,
  { past, now }: Pair<MountEntry>,
  later: WritesSinceSnapshot,
): Promise<void> {
  const keys = [...run.history.copiedWrites(past, later)].filter(({ isKeyMaterial }) => isKeyMaterial);
  const path =
    (await undoneAbsence(run, past, await withoutCopies(run, past, keys))) ??
    (await undoneRestriction(run, past, keys));
  const lacks = path && `the mount got keys after a change of ${path}, which the recovery would undo`;
  await admitRecovery(run, { origins: [now], destination: now, lacks }, { remedy: REMEDY_LATER_TIME });
}

/** Leaves out the writes with which an earlier recovery copied a key that the snapshot, or an earlier write, already has. */
async function withoutCopies(
  run: Comparison,
  mount: MountEntry,
  keys: readonly CopiedWrite[],
): Promise<readonly CopiedWrite[]> {
  const view = await viewFor(run.core, run.past, mount);
  const [seen, kept] = [new Set<string>(), [] as CopiedWrite[]];
  for (const write of keys) {
    await run.pace();
    if (!write.isStaged || !(seen.has(write.key) || (await view.get(write.key)))) kept.push(write);
    seen.add(write.key);
  }
  return kept;
}

/** Returns the path of a rule of the snapshot that was absent, though not deleted, when a mount got one of the later `keys`. */
async function undoneAbsence(
  run: HistoryContext,
  past: MountEntry,
  keys: readonly CopiedWrite[],
): Promise<string | undefined> {
  for (const { absent, from, until } of run.history.absences(past)) {
    await run.pace();
    if (keys.some(({ index }) => from < index && index < until))
      return absent.table === 'auth' ? enablingPath(absent) : namespacePath(absent.namespace);
  }
  for (const { original, from, lacksRule } of run.history.copies(past)) {
    if (!keys.some(({ index }) => from < index)) continue;
    const view = await viewFor(run.core, run.past, original);
    for await (const key of eachKey(view, '', SCAN_PAGE_KEYS)) {
      await run.pace();
      if (lacksRule(key)) return pathOfRule(run, { mount: original, key, value: await view.get(key) });
    }
  }
  return undefined;
}

/** Returns the path of a restriction that governed one of the later `keys` of a mount, and that the snapshot lacks. */
async function undoneRestriction(
  run: HistoryContext,
  past: MountEntry,
  keys: readonly CopiedWrite[],
): Promise<string | undefined> {
  const newest = keys.reduce((last, { index }) => Math.max(last, index), 0);
  if (newest === 0) return undefined;
  for (const change of run.history.ruleChanges(past)) {
    await run.pace();
    if (change.firstIndex < newest && (await mayRestrict(run, change))) return pathOfRule(run, change);
  }
  return undefined;
}

function pathOfRule({ core }: Comparison, { mount, key, value }: Omit<RuleChange, 'firstIndex'>): string {
  return new PutBackRules(core).ruling({ owner: ownerFor(core, mount), key, value: () => value }).path;
}

/** Whether the entry allowed less after the change than it does in the snapshot. */
async function mayRestrict(
  { core, past, pace }: Comparison,
  { mount, key, value }: RuleChange,
): Promise<boolean> {
  const then = await (await viewFor(core, past, mount)).get(key);
  if (sameValue(then, value)) return false;
  if (key.startsWith(POLICY_PREFIX)) {
    const [before = '', after = ''] = [then, value].map(
      (one) => one && parseJsonEntry<PolicyEntry>(one).policy,
    );
    return (await mayAllowMore(before, after, pace)).length > 0;
  }
  if (then === undefined || value === undefined) return then !== undefined;
  const tx = inNamespace(past, mount.namespace);
  return !(await roleOnlyWidens(tx, parseJsonEntry(then), parseJsonEntry(value)));
}
