/**
 * sys/recovery/changes: lists, page by page, what differs between a loaded snapshot and the live data. The cursor is a random ID
 * of a paused comparison, because a position would reveal paths that the token may not see.
 */

import { sysRecoveryChanges } from '@holdfast/api/endpoints/sys-recovery';
import type { RecoveryChange, RecoveryChanges } from '@holdfast/api/recovery';
import type { LoadedSnapshot } from '../../../backup/loaded/snapshots.ts';
import { uuid } from '../../../base/ids.ts';
import type { Slot } from '../../../base/memory.ts';
import { namespacePath, relativeTo } from '../../../base/namespace.ts';
import { badRequest, Refusal } from '../../../base/refusal.ts';
import { rfc3339 } from '../../../base/time.ts';
import type { Route } from '../../../model/logical/context.ts';
import { withExternalCall } from '../../../model/logical/external-call.ts';
import type { DeletionTrace } from '../../../model/logical/recovery.ts';
import { type SystemContext, systemRoute } from '../../kernel/core.ts';
import { tenantOf } from '../../kernel/snapshots/counterparts.ts';
import { type Comparison, comparisonOf } from './comparison.ts';
import { deletionTimes } from './deletion-times.ts';
import { type Differences, differencesIn } from './differences.ts';
import { isSameJobOwner, type JobOwner, jobOwnerOf } from './jobs.ts';
import { Permits } from './permits.ts';
import { checkedPath } from './selection.ts';

type Call = SystemContext<typeof sysRecoveryChanges>;

type Paused = { readonly jobOwner: JobOwner; readonly snapshotId: string; readonly differences: Differences };

/** The comparisons that wait for their next page request, by cursor, oldest first. */
const PAUSED: Slot<Map<string, Paused>> = { create: () => new Map() };

const PAUSED_MAX = 64;
const LIMIT_MAX = 10_000;
const PAGE_MS_MAX = 5000;

async function prepare(call: Call) {
  const { limit, prefix } = call.fields;
  if (limit < 1 || limit > LIMIT_MAX) throw badRequest(`limit must be between 1 and ${LIMIT_MAX}`);
  return {
    jobOwner: jobOwnerOf(call),
    fields: { ...call.fields, prefix: /^\/?$/.test(prefix) ? '' : checkedPath('prefix', prefix) },
  };
}

async function* begin(comparison: Comparison, { namespace }: JobOwner, prefix: string): Differences {
  const tenant = await tenantOf(comparison, namespace);
  if (tenant === undefined)
    throw new Refusal(404, 'this namespace did not exist at the time of the snapshot');
  yield* differencesIn(comparison, tenant, namespacePath(namespace) + prefix);
}

function resume(jobOwner: JobOwner, { cursor, snapshot_id }: Call['fields']): Differences {
  const all = jobOwner.core.memory.of(PAUSED);
  const paused = all.get(cursor);
  if (paused?.snapshotId !== snapshot_id || !isSameJobOwner(paused.jobOwner, jobOwner))
    throw badRequest('the cursor is used or has expired: begin again without one');
  all.delete(cursor);
  return paused.differences;
}

async function page(
  jobOwner: JobOwner,
  fields: Call['fields'],
  snapshot: LoadedSnapshot,
): Promise<RecoveryChanges> {
  const { core, caller, namespace } = jobOwner;
  const { clock, entropy } = core.env;
  const comparison = comparisonOf(core, snapshot);
  const differences =
    fields.cursor === '' ? begin(comparison, jobOwner, fields.prefix) : resume(jobOwner, fields);
  const permits = new Permits(core, caller);
  const filtered = !caller.acl.root;
  const changes: RecoveryChange[] = [];
  const traces: (DeletionTrace | undefined)[] = [];
  for (
    const end = clock.monotonic() + PAGE_MS_MAX;
    changes.length < fields.limit && clock.monotonic() < end;
  ) {
    const { done, value } = await differences.next();
    if (done) return { changes: await dated(comparison, changes, traces), next: '', filtered };
    if (value === undefined || !(await permits.maySee(value.permit))) continue;
    const { path, kind, change, tasks } = value;
    changes.push({ path: relativeTo(namespace, path), kind, change, recoverable: tasks !== undefined });
    traces.push(isDeletion(value) ? await value.trace?.() : undefined);
  }
  const [all, next] = [core.memory.of(PAUSED), uuid(entropy)];
  all.set(next, { jobOwner, snapshotId: fields.snapshot_id, differences });
  for (const old of [...all.keys()].slice(0, -PAUSED_MAX)) all.delete(old);
  return { changes: await dated(comparison, changes, traces), next, filtered };
}

function isDeletion({ change }: Pick<RecoveryChange, 'change'>): boolean {
  return change === 'deleted' || change === 'replaced';
}

/** Adds the time of each deletion, or the time of the snapshot as a lower bound if it is unknown. */
async function dated(
  comparison: Comparison,
  changes: readonly RecoveryChange[],
  traces: readonly (DeletionTrace | undefined)[],
): Promise<readonly RecoveryChange[]> {
  const times = await deletionTimes(comparison, traces);
  return changes.map((change, at) => {
    const time = times[at];
    if (time !== undefined) return { ...change, deleted_at: rfc3339(time) };
    return isDeletion(change) ? { ...change, deleted_after: rfc3339(comparison.snapshot.time) } : change;
  });
}

const read = withExternalCall({
  // The kernel passes a SystemContext to every sys route.
  prepare: (context) => prepare(context as Call),
  call: ({ jobOwner, fields }) =>
    jobOwner.core.backups.loaded.use(fields.snapshot_id, (snapshot) => page(jobOwner, fields, snapshot)),
  handle: async (_context, data: RecoveryChanges) => ({ data }),
  isReadOnly: true,
});

export const recoveryChangesRoute: Route = systemRoute(sysRecoveryChanges, { read });
