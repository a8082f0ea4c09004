/** The endpoints that list, show and drop the stranded sets of this cluster. */
import {
  sysReplicationDrSecondaryStranded,
  sysReplicationDrSecondaryStrandedSet,
  sysReplicationDrStranded,
  sysReplicationDrStrandedSet,
} from '@holdfast/api/endpoints/sys-replication';
import {
  sysReplicationPerformanceStranded,
  sysReplicationPerformanceStrandedSet,
} from '@holdfast/api/endpoints/sys-replication-performance-operations';
import { badRequest, notFound } from '../../../base/refusal.ts';
import { rfc3339 } from '../../../base/time.ts';
import { type Json, NO_CONTENT, type Response } from '../../../model/logical/request.ts';
import { awaitReview, type Review, wasEmptied } from '../../../replication/skeleton/stranded/review.ts';
import { ownStrandedRows } from '../../../replication/skeleton/stranded/rows.ts';
import { listQuarantined, type StrandedSet } from '../../../replication/skeleton/stranded/set.ts';
import { type Core, systemRoutes } from '../../kernel/core.ts';
import { namesOf } from './stranded/names.ts';
import { isReviewer, reviewed } from './stranded/review.ts';
import { secretLocator } from './stranded/stored-places.ts';

const CHANGES_MAX = 10_000;
const NAMED_MAX = 5;
const FORCE = 'To give up what it holds, drop it with force';

/** All sets, oldest first. */
async function listSets(core: Core): Promise<Response> {
  const sets = await core.replication.strandedSets();
  const quarantined = (await core.store.read(listQuarantined)).map(setJson);
  return { data: { sets: sets.map(setJson), ...(quarantined.length > 0 && { quarantined }) } };
}

/** Formats the summary of a stranded set for a response. */
export function setJson(set: StrandedSet): Json {
  return {
    id: set.id,
    kept_time: rfc3339(set.kept),
    cluster_id: set.setId,
    epoch: set.performanceEpoch ?? set.epoch?.counter ?? null,
    first_index: set.from,
    last_index: set.to,
    records: set.records,
    operations: set.operations,
    first_time: set.records === 0 ? null : rfc3339(set.firstTime),
    last_time: set.records === 0 ? null : rfc3339(set.lastTime),
    complete: set.complete,
    ...(set.cause && { cause: set.cause }),
  };
}

/**
 * Expands an abbreviated ID to the one of `ids` that begins with it, or returns `given` if none does. Throws Refusal 400 if
 * several do.
 */
export function expandId(ids: readonly string[], given: string): string {
  if (ids.includes(given)) return given;
  const [found = given, another] = ids.filter((id) => id.startsWith(given));
  if (another === undefined) return found;
  throw badRequest(`several stranded sets have an id that begins with "${given}": give more of it`);
}

/** Expands an abbreviated ID to that of one of this cluster's stranded sets. */
export async function setId(core: Core, given: string): Promise<string> {
  return expandId(
    (await core.replication.strandedSets()).map(({ id }) => id),
    given,
  );
}

/** The changes of one set. Refusal 404 for an unknown id. */
async function showSet(core: Core, id: string, from: number, limit: number): Promise<Response> {
  if (from < 0 || limit < 1 || limit > CHANGES_MAX)
    throw badRequest(`limit must be between 1 and ${CHANGES_MAX}`);
  const fullId = await setId(core, id);
  const changes = await core.replication.strandedChanges(fullId, from, limit);
  if (changes === undefined) throw notFound();
  const locate = await secretLocator(core, changes);
  const nameOf = await namesOf(core, fullId, {
    changes,
    isFirst: from === 0,
    isLast: changes.length < limit,
  });
  return {
    data: {
      id: fullId,
      changes: changes.map((change) => {
        const { path, kind } = nameOf(change);
        return {
          ...change,
          time: rfc3339(change.time),
          ...(locate(change.key) ?? { path, version: null }),
          kind,
        };
      }),
      next_index: changes.length < limit ? null : (changes.at(-1)?.index ?? 0) + 1,
    },
  };
}

/** Drops a set. Refusal 404 for an unknown id, unless the set has just been dropped because it held nothing more. */
async function dropSet(core: Core, given: string, force: boolean): Promise<Response> {
  const id = await setId(core, given);
  const set = (await core.replication.strandedSets()).find((one) => one.id === id);
  if (set !== undefined && !force) await mustBeDispensable(core, set);
  if ((await core.replication.dropStranded(id)) || (await core.store.read((tx) => wasEmptied(tx, id))))
    return NO_CONTENT;
  throw notFound();
}

/** Refusal 400 unless the primary has found that the set has neither the only copy of a key nor a revocation that it lacks. */
async function mustBeDispensable(core: Core, set: StrandedSet): Promise<void> {
  const { review: own, failure } = await reviewed(
    core,
    { set, keeper: '', rows: ownStrandedRows(core.store) },
    () => true,
  );
  // A secondary may not have received the review that followed a put-back yet.
  const allows = ({ keys, revocations, disabled }: Review) =>
    keys.length + revocations.length + disabled.length === 0;
  const review = isReviewer(core, set)
    ? own
    : await awaitReview({ store: core.store, timers: core.env.timers }, set, undefined, allows);
  if (review === undefined) {
    const why = failure ?? 'run "put-back" on the primary while this cluster follows it, and try again';
    throw badRequest(
      `the stranded set may hold keys and revocations, because the primary has not reviewed it: ${why}. ${FORCE}`,
    );
  }
  const named = (what: string, all: readonly string[]) =>
    all.length === 0
      ? []
      : [`${what} (${all.slice(0, NAMED_MAX).join(', ')}${all.length > NAMED_MAX ? ', and more' : ''})`];
  const held = [
    ...named('the only copy of a key', review.keys),
    ...named('a revocation that is not applied', review.revocations),
  ];
  if (held.length > 0)
    throw badRequest(
      `the stranded set has ${held.join(' and ')}: use "put-back" on the primary first, and repeat there what it cannot put back. ${FORCE}`,
    );
  if (review.disabled.length > 0)
    throw badRequest(
      `the stranded set may have ${named('revocations in a disabled mount', review.disabled)}. Without it, a restore or recovery of that mount would revive those credentials. ${FORCE}`,
    );
}

export const strandedRoutes = [
  ...systemRoutes(
    [sysReplicationDrStranded, sysReplicationDrSecondaryStranded, sysReplicationPerformanceStranded],
    { read: ({ core }) => listSets(core) },
  ),
  ...systemRoutes(
    [sysReplicationDrStrandedSet, sysReplicationDrSecondaryStrandedSet, sysReplicationPerformanceStrandedSet],
    {
      read: ({ core, fields }) => showSet(core, fields.id, fields.from, fields.limit),
      delete: ({ core, fields }) => dropSet(core, fields.id, fields.force),
    },
  ),
];
