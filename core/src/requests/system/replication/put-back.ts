/**
 * The put-back endpoints: list the stranded sets, compare one with this cluster, and apply its lost writes. A restriction is a
 * lost write that took access away; later writes may have to wait until it is put back. A write's `mark` is the storage key that
 * records its put-back. Its `cas` is a check-and-set token for this cluster's current value, with which an operator overrides a
 * conflict. Its state is `ready`, `same`, `conflict`, or `done` if it was put back and has changed since.
 */

import {
  sysReplicationPerformancePutBack,
  sysReplicationPerformancePutBackSet,
} from '@holdfast/api/endpoints/sys-replication-performance-operations';
import {
  sysReplicationDrPutBack,
  sysReplicationDrPutBackSet,
} from '@holdfast/api/endpoints/sys-replication-safety';
import { mapPaced, paceOf } from '../../../base/pace.ts';
import { badRequest, Refusal } from '../../../base/refusal.ts';
import { rfc3339 } from '../../../base/time.ts';
import type { Json, Response } from '../../../model/logical/request.ts';
import { mountPath } from '../../../model/mounts/mount-path.ts';
import type { LocatedStrandedSet } from '../../../replication/operations/stranded-survey.ts';
import { keepLostFilter } from '../../../replication/performance/filters/lost-filters.ts';
import { incompleteText, type StrandedSet } from '../../../replication/skeleton/stranded/set.ts';
import { type Tx, withoutWrites } from '../../../storage/barrier/store.ts';
import { type Core, type SystemContext, systemRoutes } from '../../kernel/core.ts';
import { type Choice, PutBackAdmission } from './put-back/admission.ts';
import { lostWrites, mountWrites } from './put-back/lost-writes.ts';
import { lostFilterIn, PATHS_FILTERS } from './put-back/of-filters.ts';
import { casOf, type LostWrite, planOf, reasonOf, rowsOf } from './put-back/plan.ts';
import { inWalOrder } from './put-back/prerequisites.ts';
import { lostRestrictions } from './put-back/restrictions.ts';
import type { LostRestriction } from './put-back/revived-access.ts';
import { SkippedChanges } from './put-back/skipped.ts';
import { reasonIn, whyUndone } from './put-back/undone.ts';
import { type ApplyOutcome, applyEach, deniedTo, inBatches, mustChoose } from './stranded/apply.ts';
import { type Reviewed, reviewed } from './stranded/review.ts';
import { expandId, setJson } from './stranded.ts';

type Call = Pick<SystemContext<typeof sysReplicationDrPutBackSet>, 'core' | 'fields' | 'caller'>;

type Comparison = {
  readonly core: Core;
  readonly set: StrandedSet;
  readonly admission: PutBackAdmission;
  readonly hasPrefix: boolean;
};

const NOTHING = 'the set holds nothing for this path that can be put back';
const ON_PRIMARY =
  'only the performance primary puts shared writes back: repeat this request there while this secondary is connected';
const TARGET_DELETED_TEXT = 'What these writes changed no longer exists on this cluster.';
const LOCAL_DATA =
  'Each cluster has retained the local mounts, leases and tokens of lost namespaces and mounts, and serves them again with what was put back. Read sys/replication/performance/retained on each cluster for what still waits';

async function findSet(core: Core, given: string): Promise<LocatedStrandedSet> {
  const { sets } = await core.replication.surveyStranded(given.trim().toLowerCase());
  const id = expandId(
    sets.map(({ set }) => set.id),
    given.trim().toLowerCase(),
  );
  const stranded = sets.find(({ set }) => set.id === id);
  if (stranded === undefined)
    throw new Refusal(
      404,
      `neither this cluster nor a connected secondary keeps the stranded set "${given}"`,
    );
  return stranded;
}

function completeness(set: StrandedSet): Json {
  return { complete: set.complete, reason: set.complete ? '' : incompleteText(set) };
}

/** What keeps a set from being dropped. Null while that is unknown. */
function reviewJson({ review }: Reviewed): Json {
  return { sole_keys: review?.keys ?? null, unapplied_revocations: review?.revocations ?? null };
}

/**
 * Compares a lost write with this cluster, and returns its row of the list. `isReady` says whether `all` also puts back a
 * restriction that the write needs.
 */
async function describeWrite(
  { core, set, admission, hasPrefix }: Comparison,
  tx: Tx,
  write: LostWrite,
  isReady: (restriction: LostRestriction) => boolean,
): Promise<Json | undefined> {
  const { path, how, time } = write;
  const plan = await planOf(core, tx, write);
  if (plan === undefined) return undefined;
  const { action, state, name = '' } = plan;
  const cas = await casOf(core, tx, write, plan);
  const isOpen = state === 'ready' || state === 'conflict';
  const waitsFor = isOpen ? await admission.reason(tx, write, plan, isReady) : undefined;
  const obstacle = waitsFor ?? (await whyUndone(set, write, plan, hasPrefix));
  return {
    path,
    name,
    kind: how.kind,
    action,
    time: time === undefined ? null : rfc3339(time),
    state: obstacle === undefined ? state : 'conflict',
    reason: reasonIn(set, obstacle ?? reasonOf(plan)),
    cas,
    ...(obstacle !== undefined && (waitsFor === undefined ? { undone: true } : { waits: true })),
  };
}

/** Returns the restrictions that putting back all of `writes` would apply. */
async function readyAmong(
  comparison: Comparison,
  restrictions: readonly LostRestriction[],
  writes: readonly LostWrite[],
): Promise<ReadonlySet<LostRestriction>> {
  const marks = new Set(writes.map(({ mark }) => mark));
  const ready = new Set(
    inWalOrder(restrictions).filter(({ source }) => 'mark' in source && marks.has(source.mark)),
  );
  // Those that wait only for each other are put back together.
  for (let size = -1; size !== ready.size;) {
    size = ready.size;
    for (const restriction of ready) {
      const { source } = restriction;
      if (!('mark' in source)) continue;
      const shown = await comparison.core.store.read((tx) =>
        describeWrite(comparison, withoutWrites(tx), source, (one) => ready.has(one)),
      );
      if (shown?.['state'] !== 'ready') ready.delete(restriction);
    }
  }
  return ready;
}

async function compareSet({ core, fields }: Call): Promise<Response> {
  const stranded = await findSet(core, fields.id);
  const review = await reviewed(core, stranded, ({ hasFailures }) => hasFailures);
  const skipped = new SkippedChanges();
  const mounts = await mountWrites(core, stranded);
  const writes = await lostWrites(core, stranded, {
    mounts,
    path: (path) => path.startsWith(fields.prefix),
    sees({ owner }, ruling) {
      // A change without a put-back rule of its own is put back only as part of a mount that the lost writes created.
      if (ruling.way !== 'none' || owner?.isLost) return;
      const { kind, reason, afterRestore = reason } = ruling.rule;
      skipped.count({ kind, reason: stranded.set.cause === 'restore' ? afterRestore : reason }, ruling.path);
    },
  });
  const missing = await lostRestrictions(core, stranded, mounts);
  const comparison = {
    core,
    set: stranded.set,
    admission: new PutBackAdmission(core, stranded, missing),
    hasPrefix: fields.prefix !== '',
  };
  const ready = await readyAmong(comparison, missing.restrictions, writes);
  const all = await inBatches(core.env, writes, (write) =>
    core.store.read((tx) => describeWrite(comparison, withoutWrites(tx), write, (one) => ready.has(one))),
  );
  const restricting = new Set(
    missing.restrictions
      .filter(({ kind }) => kind !== 'overwrite')
      .map(({ source }) => 'mark' in source && source.mark),
  );
  const shown = all.flatMap((row, at) =>
    row ? { ...row, ...(restricting.has(writes[at]?.mark ?? '') && { restricts: true }) } : [],
  );
  for (const [at, { how, path }] of writes.entries())
    if (all[at] === undefined)
      skipped.count({ kind: how.kind, reason: how.otherwise ?? TARGET_DELETED_TEXT }, path);
  return {
    data: {
      id: stranded.set.id,
      kept_by: stranded.keeper,
      writes: shown,
      other_changes: skipped.total(),
      left: skipped.rows(),
      ...reviewJson(review),
      ...completeness(stranded.set),
    },
  };
}

/** How the request selected a write. `given` is the `cas` for its path, and `isShared` means that several writes have that path. */
type Chosen = Choice & { readonly given: string | undefined; readonly isShared: boolean };

/**
 * Applies one lost write if its state or its `cas` allows that. Where writes share a path, a `cas` applies only to the one that
 * it matches.
 */
async function checkAndSet(
  { core, set, admission, hasPrefix }: Comparison,
  tx: Tx,
  write: LostWrite,
  chosen: Chosen,
): Promise<ApplyOutcome> {
  const { given, isShared, isNamed } = chosen;
  const plan = await planOf(core, tx, write);
  if (plan === undefined) return { result: 'failed', reason: NOTHING };
  await plan.announce?.();
  if (plan.state === 'same') return { result: 'same', reason: '' };
  const casMatches =
    given !== undefined && given.trim().toLowerCase() === (await casOf(core, tx, write, plan));
  const hasCas = isShared ? casMatches : given !== undefined;
  const refusal =
    plan.state === 'done' && !hasCas
      ? undefined
      : await admission.refusal(tx, write, plan, { ...chosen, isNamed: isNamed || hasCas });
  if (refusal !== undefined) return refusal;
  if (!hasCas && plan.state !== 'ready') return { result: plan.state, reason: reasonOf(plan) };
  const undone = hasCas || isNamed ? undefined : await whyUndone(set, write, plan, hasPrefix);
  if (undone !== undefined) return { result: 'conflict', reason: undone, undone: true };
  if (hasCas && !casMatches)
    return { result: 'conflict', reason: 'this cluster has changed it since the list that this cas is from' };
  await plan.apply();
  tx.afterCommit(() =>
    core.env.log.named('replication').write('info', 'a stranded write was put back', { path: write.path }),
  );
  return { result: 'put-back', reason: '' };
}

/**
 * Applies the lost paths filters first. Whichever writes are chosen, none may reach a secondary from which the former primary
 * withheld it.
 */
async function applyLostFilters(core: Core, stranded: LocatedStrandedSet): Promise<void> {
  const { performance } = core.replication;
  if (performance.mode() !== 'primary' || stranded.set.cause === 'restore') return;
  for (const write of await lostWrites(core, stranded, { rule: (rule) => rule === PATHS_FILTERS })) {
    const lost = lostFilterIn(rowsOf(write));
    if (lost !== undefined) await keepLostFilter(performance.roles.deps, lost);
  }
}

async function putBack({ core, fields, caller }: Call): Promise<Response> {
  const paths = new Set(fields.paths);
  const cas = new Map(Object.entries(fields.cas ?? {}));
  mustChoose('paths', paths.size, fields.all);
  const stranded = await findSet(core, fields.id);
  if (stranded.set.cause === 'performance' && core.replication.performance.mode() === 'secondary')
    throw badRequest(ON_PRIMARY);
  await reviewed(core, stranded, ({ hasFailures }) => hasFailures);
  const mounts = await mountWrites(core, stranded);
  const writes = await lostWrites(core, stranded, {
    mounts,
    path: (path) => path.startsWith(fields.prefix) && (fields.all || paths.has(path)),
  });
  const counts = new Map<string, number>();
  for (const { path } of writes) counts.set(path, 1 + (counts.get(path) ?? 0));
  const unknownPath = [...paths, ...cas.keys()].find((path) => !counts.has(path));
  if (unknownPath !== undefined)
    throw badRequest(
      `"${unknownPath}" is not among the chosen writes of the set: give paths as its list shows them, with "data/" for a versioned secret`,
    );
  await applyLostFilters(core, stranded);
  const missing = await lostRestrictions(core, stranded, mounts);
  const admission = new PutBackAdmission(core, stranded, missing);
  const awaited = new Set(missing.restrictions.map(({ source }) => 'mark' in source && source.mark));
  const to = fields.to ? mountPath(fields.to) : undefined;
  const { outcomes, headers } = await applyEach(
    core,
    writes,
    async (tx, write, together) =>
      deniedTo(caller, write.path) ??
      checkAndSet({ core, set: stranded.set, admission, hasPrefix: fields.prefix !== '' }, tx, write, {
        caller,
        to,
        together,
        given: cas.get(write.path),
        isShared: counts.get(write.path) !== 1,
        isNamed: paths.has(write.path),
      }),
    ({ mark }) => (awaited.has(mark) ? mark : undefined),
  );
  await reviewed(core, stranded, () => true);
  const count = outcomes.filter(({ result }) => result === 'put-back').length;
  const { history } =
    stranded.set.cause === 'performance' ? core.replication.performanceMonitor : core.replication;
  if (count > 0) history.record('put-back', 'info', `An operator put back stranded writes: ${count}.`);
  const reported = outcomes.filter(({ reason }) => !fields.all || reason !== NOTHING);
  const results = await mapPaced(reported, paceOf(core.env), ({ item, ...outcome }) => ({
    path: item.path,
    ...outcome,
    reason: reasonIn(stranded.set, outcome.reason),
  }));
  const mayHaveLocalData =
    core.replication.performance.mode() !== 'disabled' &&
    outcomes.some(({ item }) => ['namespace', 'mount'].includes(item.how.kind));
  return {
    data: { results, put_back: count, ...completeness(stranded.set) },
    headers,
    ...(mayHaveLocalData && { warnings: [LOCAL_DATA] }),
  };
}

async function listSets({ core }: Pick<Call, 'core'>): Promise<Response> {
  const { sets, unreachable, awaitsFormerPrimary } = await core.replication.surveyStranded();
  const shown: Json[] = [];
  for (const stranded of sets) {
    const review = await reviewed(core, stranded, ({ isEmpty }) => !isEmpty);
    shown.push({ ...setJson(stranded.set), kept_by: stranded.keeper, ...reviewJson(review) });
  }
  return { data: { sets: shown, unreachable, awaits_former_primary: awaitsFormerPrimary } };
}

export const putBackRoutes = [
  ...systemRoutes([sysReplicationDrPutBack, sysReplicationPerformancePutBack], { read: listSets }),
  ...systemRoutes([sysReplicationDrPutBackSet, sysReplicationPerformancePutBackSet], {
    read: compareSet,
    update: putBack,
  }),
];
