/**
 * sys/replication/{dr,performance}/revived/revoke: repeats lost revocations and restrictions, selected by ID or with `all`. A
 * restriction is any lost write that took access away. With `all`, an item that has a `doubt` is skipped, and so is one that must
 * wait for another lost restriction.
 */
import { sysReplicationPerformanceRevivedRevoke } from '@holdfast/api/endpoints/sys-replication-performance-operations';
import { sysReplicationDrRevivedRevoke } from '@holdfast/api/endpoints/sys-replication-safety';
import { mapPaced, paceOf } from '../../../../base/pace.ts';
import { badRequest } from '../../../../base/refusal.ts';
import type { Response } from '../../../../model/logical/request.ts';
import type { Tx } from '../../../../storage/barrier/store.ts';
import { type SystemContext, systemRoutes } from '../../../kernel/core.ts';
import { completeness, findRevived, type Revived } from '../revived.ts';
import { type ApplyOutcome, applyEach, type CommitMarks, deniedTo, mustChoose } from '../stranded/apply.ts';

type Call = Pick<SystemContext<typeof sysReplicationDrRevivedRevoke>, 'core' | 'fields' | 'caller'>;

async function revokeRevived({ core, fields, caller }: Call): Promise<Response> {
  const ids = new Set(fields.ids?.map((id) => id.trim().toLowerCase()));
  mustChoose('ids', ids.size, fields.all);
  const findings = await findRevived(core);
  // The message leaves the id out: it may be a token that was pasted by mistake.
  if ([...ids].some((id) => !findings.revived.has(id)))
    throw badRequest('one of the ids is not in the list of revived credentials; nothing was revoked');
  const chosen = [...findings.revived].filter(([id]) => fields.all || ids.has(id)).map(([, one]) => one);
  const revoke = async (
    tx: Tx,
    { findIn, admission }: Revived,
    together: CommitMarks,
  ): Promise<ApplyOutcome> => {
    const found = await findIn(tx);
    const denied = found?.writes && deniedTo(caller, found.writes);
    if (denied) return denied;
    if (found?.doubt !== undefined && fields.all)
      return { result: 'skipped', reason: `${found.doubt}: name its id to revoke it` };
    const { write, plan } = found?.repeats ?? {};
    const refusal =
      write && plan && (await admission.refusal(tx, write, plan, { caller, isNamed: !fields.all, together }));
    if (refusal) return refusal.waits ? { ...refusal, result: 'skipped' } : refusal;
    await found?.revoke();
    return { result: 'revoked', reason: '' };
  };
  const { outcomes, headers } = await applyEach(core, chosen, revoke, ({ mark }) => mark);
  const revoked = outcomes.filter(({ result }) => result === 'revoked').length;
  const { replication } = core;
  const { history } =
    replication.drMode() === 'disabled' && replication.performance.mode() !== 'disabled'
      ? replication.performanceMonitor
      : replication;
  if (revoked > 0)
    history.record('revived-revoked', 'info', `An operator revoked revived credentials: ${revoked}.`);
  const results = await mapPaced(outcomes, paceOf(core.env), ({ item, ...outcome }) => ({
    ...item.shown,
    ...outcome,
  }));
  return { data: { results, revoked, ...completeness(findings) }, headers };
}

export const revivedRevokeRoutes = systemRoutes(
  [sysReplicationDrRevivedRevoke, sysReplicationPerformanceRevivedRevoke],
  { update: revokeRevived },
);
