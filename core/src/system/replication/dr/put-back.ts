import {
  sysReplicationDrPutBack,
  sysReplicationDrPutBackSet,
} from '@holdfast/api/endpoints/sys-replication-safety';
import type { Tx } from '../../../barrier/store.ts';
import { mapInTurns, paceOf } from '../../../base/pace.ts';
import { badRequest, Refusal } from '../../../base/refusal.ts';
import { rfc3339 } from '../../../base/time.ts';
import { type Core, type SystemContext, systemRoute } from '../../../kernel/core.ts';
import type { Json, Response } from '../../../logical/request.ts';
import type { KeptSet } from '../../../replication/sync/stranded-survey.ts';
import { casOf, type LostWrite, lostWrites, type Plan, planOf } from './put-back/lost-writes.ts';
import { inBatches, mendEach, mustChoose, type Outcome } from './stranded/mend.ts';
import { setJson, wholeId } from './stranded.ts';

type Call = SystemContext<typeof sysReplicationDrPutBackSet>;

const NOTHING = 'the set holds nothing for this path that can be put back';

async function findSet(core: Core, given: string): Promise<KeptSet> {
  const { sets } = await core.replication.surveyStranded();
  const id = wholeId(
    sets.map(({ set }) => set.id),
    given.trim().toLowerCase(),
  );
  const kept = sets.find(({ set }) => set.id === id);
  if (kept === undefined)
    throw new Refusal(
      404,
      `neither this cluster nor a connected secondary keeps the stranded set "${given}"`,
    );
  return kept;
}

function reasonOf({ state, danger }: Plan): string {
  if (state === 'done') return 'an operator put it back, and this cluster has changed it since';
  return state === 'conflict' ? (danger ?? 'this cluster has changed it since the failover') : '';
}

async function compared(core: Core, tx: Tx, write: LostWrite): Promise<Json | undefined> {
  const { path, how, changes } = write;
  const plan = await planOf(core, tx, write);
  if (plan === undefined) return undefined;
  const { action, state, name = '' } = plan;
  const cas = await casOf(core, tx, write, plan);
  const time = changes.reduce((latest, change) => Math.max(latest, change.time ?? 0), write.time ?? 0);
  return {
    path,
    name,
    kind: how.kind,
    action,
    time: time === 0 ? null : rfc3339(time),
    state,
    reason: reasonOf(plan),
    cas,
  };
}

async function read({ core, fields }: Call): Promise<Response> {
  const kept = await findSet(core, fields.id);
  const { writes, left } = await lostWrites(core, kept, (path) => path.startsWith(fields.prefix));
  const all = await inBatches(core.env, writes, (write) =>
    core.store.read((tx) => compared(core, tx, write)),
  );
  const shown = all.filter((write) => write !== undefined);
  for (const [at, { owner, changes }] of writes.entries())
    if (all[at] === undefined) for (const { key } of changes) left.count(owner, key);
  return {
    data: {
      id: kept.set.id,
      kept_by: kept.keeper,
      writes: shown,
      other_changes: left.rows().reduce((sum, { changes }) => sum + changes, 0),
      left: left.rows(),
    },
  };
}

async function checkAndSet(core: Core, tx: Tx, write: LostWrite, cas: string | undefined): Promise<Outcome> {
  const plan = await planOf(core, tx, write);
  if (plan === undefined) return { result: 'failed', reason: NOTHING };
  if (plan.state === 'same') return { result: 'same', reason: '' };
  if (cas === undefined && plan.state !== 'ready') return { result: plan.state, reason: reasonOf(plan) };
  if (cas !== undefined && cas.trim().toLowerCase() !== (await casOf(core, tx, write, plan)))
    return { result: 'conflict', reason: 'this cluster has changed it since the list that this cas is from' };
  await plan.apply();
  tx.afterCommit(() =>
    core.env.log.named('replication').write('info', 'a stranded write was put back', { path: write.path }),
  );
  return { result: 'put-back', reason: '' };
}

async function update({ core, fields }: Call): Promise<Response> {
  const paths = new Set(fields.paths);
  const cas = new Map(Object.entries(fields.cas ?? {}));
  mustChoose('paths', paths.size, fields.all);
  const kept = await findSet(core, fields.id);
  const { writes } = await lostWrites(
    core,
    kept,
    (path) => path.startsWith(fields.prefix) && (fields.all || paths.has(path)),
  );
  const unknown = new Set([...paths, ...cas.keys()]);
  for (const { path } of writes) unknown.delete(path);
  const [stranger] = unknown;
  if (stranger !== undefined)
    throw badRequest(
      `"${stranger}" is not among the chosen writes of the set: give paths as its list shows them, with "data/" for a versioned secret`,
    );
  const { outcomes, headers } = await mendEach(core, writes, (tx, write) =>
    checkAndSet(core, tx, write, cas.get(write.path)),
  );
  const count = outcomes.filter(({ result }) => result === 'put-back').length;
  if (count > 0)
    core.replication.history.record('put-back', 'info', `An operator put back stranded writes: ${count}.`);
  const told = outcomes.filter(({ reason }) => !fields.all || reason !== NOTHING);
  const results = await mapInTurns(told, paceOf(core.env), ({ item, ...outcome }) => ({
    path: item.path,
    ...outcome,
  }));
  return { data: { results, put_back: count }, headers };
}

export const replicationDrPutBackRoute = systemRoute(sysReplicationDrPutBack, {
  async read({ core }) {
    const { sets, unreachable, awaitsFormerPrimary } = await core.replication.surveyStranded();
    const shown = sets.map(({ set, keeper }) => ({ ...setJson(set), kept_by: keeper }));
    return { data: { sets: shown, unreachable, awaits_former_primary: awaitsFormerPrimary } };
  },
});

export const replicationDrPutBackSetRoute = systemRoute(sysReplicationDrPutBackSet, { read, update });
