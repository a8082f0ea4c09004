/**
 * Recovers a whole namespace from a snapshot. It gets a new ID, because batch tokens are not stored and would work again under
 * the old one. One task restores it with its policies, identities and MFA enforcements. Its mounts and child namespaces follow as
 * separate tasks. `past` is the namespace in the snapshot, and `now` the recovered one. Its data is staged: copied in small
 * transactions before the commit that creates the namespace.
 */

import { base62 } from '../../../base/ids.ts';
import {
  BUILTIN_TYPES,
  NAMESPACE_ID_LENGTH,
  type Namespace,
  namespaceId,
  namespacePath,
} from '../../../base/namespace.ts';
import { paceOf } from '../../../base/pace.ts';
import { badRequest, deniedByPolicy, Refusal } from '../../../base/refusal.ts';
import { type GroupMembers, indexForeignMembers } from '../../../model/identity/foreign-members.ts';
import { groupKey, OPEN_GROUPS } from '../../../model/identity/keys.ts';
import { builtinMount } from '../../../model/mounts/builtin.ts';
import { SINGLETON_TYPES } from '../../../model/mounts/catalog.ts';
import { lockAtDeletion } from '../../../model/mounts/recently-deleted.ts';
import { refuseFilterEscape } from '../../../model/mounts/staging.ts';
import { mountAt, storeMount } from '../../../model/mounts/table.ts';
import {
  childNamespace,
  descend,
  isSameTenant,
  liveChain,
  type NamespaceEntry,
  nameOf,
} from '../../../model/namespaces/registry.ts';
import { USE_CAPABILITIES } from '../../../model/policy/escape.ts';
import { getJson } from '../../../storage/barrier/json-entry.ts';
import { inNamespace } from '../../../storage/barrier/namespace-view.ts';
import { isSetReadOnly, SharedWrite } from '../../../storage/barrier/set-keys.ts';
import type { Tx } from '../../../storage/barrier/store.ts';
import { type Feature, featureKey } from '../../../storage/ledger/features.ts';
import type { Pair } from '../../kernel/snapshots/counterparts.ts';
import { createNamespace, isIdFree, newNamespace } from '../namespaces/create.ts';
import { builtinData } from './builtin-data.ts';
import { type Comparison, mountsOfNamespace, servedChildren } from './comparison.ts';
import { refuseEscape } from './copy-rights.ts';
import { mountPermit, namespacePermit, type Permit, refuseLocked } from './permits.ts';
import { admitLaterKeys, admitSnapshot } from './provenance.ts';
import { recoverQuotas } from './quotas.ts';
import { type StagedWrite, stage } from './staged.ts';
import { confirmPermits, type Outcome, type RecoveryRun, type Task } from './task.ts';
import { mountTask } from './whole-mount.ts';

/** The flags that a namespace's groups and policies may need. A restore may have ended their use on this cluster. */
const FEATURES_OF_DATA: readonly Feature[] = ['large-groups', 'policy-expiry'];

const NEW_ID =
  'It has a new ID, and new keys for identity tokens. Groups of other namespaces no longer have its entities and groups as members.';

const LOCKED_LATER = 'It was locked after the snapshot, and returns locked.';

/**
 * Yields the tasks for a whole namespace. If an interrupted recovery has already created it, only the missing parts are
 * recovered. It then already serves requests, so its lock and the policies on its paths apply.
 */
export async function* namespaceTasks(
  comparison: Comparison,
  past: NamespaceEntry,
  parent: Namespace | undefined,
  name: string,
  permits: Task['permits'] = [namespacePermit(parent, nameOf(past)), namespacePermit(parent, name)],
): AsyncGenerator<Task> {
  const { core, live, pace, snapshot } = comparison;
  const existing = await childNamespace(live, parent, name);
  const path = `${namespacePath(parent)}${name}/`;
  const originId = (path === past.path && past.originId) || past.id;
  const isResumed = existing !== undefined && !existing.isDeleting && isSameTenant(past, existing);
  const now = isResumed
    ? existing
    : {
        ...past,
        id: base62(core.env.entropy, NAMESPACE_ID_LENGTH),
        path,
        parentId: namespaceId(parent),
        originId,
        source: { id: past.id, index: snapshot.index, time: snapshot.time },
      };
  yield {
    kind: 'namespace',
    path: past.path,
    to: path,
    permits,
    target: builtinMount(now, 'system'),
    follows: BUILTIN_TYPES.map((type) => builtinMount(past, type)),
    async perform(run) {
      if (!isResumed) return recoverNamespace(run, { past, now }, parent, permits);
      await refuseLocked(run.live, now);
      return { result: 'same' };
    },
  };
  if (existing !== undefined && !isResumed) return;
  const withInner = (inner: Permit): Task['permits'] => (isResumed ? [...permits, inner] : permits);
  for await (const mount of mountsOfNamespace(comparison.past, past, pace))
    if (!SINGLETON_TYPES.has(mount.type))
      yield mountTask(core, mount, now, mount.path, withInner(mountPermit(now, mount)));
  for await (const child of servedChildren(comparison.past, past))
    yield* namespaceTasks(
      comparison,
      child,
      now,
      nameOf(child),
      withInner(namespacePermit(now, nameOf(child))),
    );
}

async function checkRecoverable(
  run: RecoveryRun,
  tx: Tx,
  { past, now }: Pair<NamespaceEntry>,
  parent: Namespace | undefined,
): Promise<void> {
  if (await isSetReadOnly(tx)) throw new SharedWrite();
  if (!run.isDry && !(await liveChain(tx, parent))) throw badRequest('its parent namespace does not exist');
  const existing = await childNamespace(tx, parent, nameOf(now));
  if (existing?.isDeleting) throw new Refusal(409, 'the namespace is still being deleted; try again');
  if (existing !== undefined)
    throw badRequest('another namespace has this name now: choose a new name with "to"');
  await refuseLocked(tx, await successorOf(tx, past));
  // Called only for validation: it refuses the names that creating a namespace would refuse.
  await newNamespace(inNamespace(tx, parent), run.core.env, nameOf(now));
  await refuseFilterEscape(tx, builtinMount(now, 'system'), [builtinMount(past, 'system')]);
}

/** Returns the live entry of the snapshot's namespace, if it still exists under its own name. */
async function successorOf(tx: Tx, past: NamespaceEntry): Promise<NamespaceEntry | undefined> {
  const now = (await descend(tx, undefined, past.path)).chain.at(-1);
  return now && isSameTenant(past, now) ? now : undefined;
}

/**
 * Checks up front that no key created after the snapshot would fall under the snapshot's wider policies. Once the namespace is
 * recovered those policies count as current, so the check of a single mount would miss this.
 */
async function admitKeysIn(run: RecoveryRun, past: NamespaceEntry, path: string): Promise<void> {
  if (run.caller.acl.root) return;
  for await (const mount of mountsOfNamespace(run.past, past, run.pace)) {
    if (SINGLETON_TYPES.has(mount.type)) continue;
    const now = { ...mount, namespace: { id: past.id, path } };
    // The mount's own task reports why it cannot be recovered.
    const later = await run.history.of(mount, now).catch((error: unknown) => {
      if (!(error instanceof Refusal) || error.status !== 400) throw error;
    });
    if (later) await admitLaterKeys(run, { past: mount, now }, later);
  }
  for await (const child of servedChildren(run.past, past))
    await admitKeysIn(run, child, `${path}${nameOf(child)}/`);
}

/**
 * Returns the API lock that the namespace had when it was deleted. Uses the deletion record if the WAL since the snapshot is
 * incomplete.
 */
async function lastLock(
  { history, live, pace }: RecoveryRun,
  past: NamespaceEntry,
): Promise<string | undefined> {
  return history.isKnown ? history.locks.get(past.id) : lockAtDeletion(live, past, pace);
}

async function recoverNamespace(
  run: RecoveryRun,
  pair: Pair<NamespaceEntry>,
  parent: Namespace | undefined,
  permits: Task['permits'],
): Promise<Outcome> {
  const { core } = run;
  const { now } = pair;
  const past = inNamespace(run.past, pair.past);
  const checkRights = async () => {
    const present = await confirmPermits(run, permits);
    const body = Object.keys(now.customMetadata).length > 0 ? { custom_metadata: now.customMetadata } : {};
    if (await present.forbids(namespacePermit(parent, nameOf(now)), [body]))
      throw deniedByPolicy('a policy of this token forbids creating such a namespace');
    await refuseEscape(run, present, pair.past.path, now.path, USE_CAPABILITIES);
  };
  await checkRights();
  await checkRecoverable(run, run.live, pair, parent);
  await admitSnapshot(run, builtinMount(now, 'system'));
  if (!(await isIdFree(run.live, now))) throw new Refusal(409, 'its new ID is taken: repeat the dry run');
  run.note(now.path, NEW_ID);
  const data = await builtinData(run, pair);
  await admitKeysIn(run, pair.past, now.path);
  const lock = await lastLock(run, pair.past);
  if (lock && !now.lock) run.note(now.path, LOCKED_LATER);
  const fill = async (write?: StagedWrite) => {
    await data.copy(write);
    await checkRights();
  };
  const builtins = BUILTIN_TYPES.map((type) => builtinMount(now, type));
  const mount = async (tx: Tx) => {
    await checkRecoverable(run, tx, pair, parent);
    for (const feature of FEATURES_OF_DATA)
      if (await past.get(featureKey(feature))) await core.replication.versionGate.use(tx, feature);
    await createNamespace(inNamespace(tx, parent), core, lock ? { ...now, lock } : now);
    for (const builtin of builtins) {
      const { config, description } = (await mountAt(past, builtin.table, builtin.path)) ?? builtin;
      await storeMount(tx, { ...builtin, config, description }, paceOf(core.env));
    }
    for (const id of await past.list(OPEN_GROUPS))
      indexForeignMembers(
        inNamespace(tx, now),
        id,
        [],
        (await getJson<GroupMembers>(past, groupKey(id)))?.ancestorMembers,
      );
    await recoverQuotas(run, tx, pair);
  };
  await (run.isDry ? fill() : stage(run, builtins, { fill, mount }));
  return { result: 'create', remarks: data.remarks };
}
