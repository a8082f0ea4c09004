import { sysReplicationDrRevivedRevoke } from '@holdfast/api/endpoints/sys-replication-safety';
import { mapInTurns, paceOf } from '../../../../base/pace.ts';
import { badRequest } from '../../../../base/refusal.ts';
import { systemRoute } from '../../../../kernel/core.ts';
import { completeness, findRevived } from '../revived.ts';
import { putMark } from '../stranded/marks.ts';
import { mendEach, mustChoose } from '../stranded/mend.ts';

const CHANGED = 'this cluster has changed it since the failover: name its id to revoke it';

export const replicationDrRevivedRevokeRoute = systemRoute(sysReplicationDrRevivedRevoke, {
  async update({ core, fields }) {
    const ids = new Set(fields.ids?.map((id) => id.trim().toLowerCase()));
    mustChoose('ids', ids.size, fields.all);
    const findings = await findRevived(core);
    // The message leaves the id out: it may be a token that was pasted by mistake.
    if ([...ids].some((id) => !findings.revived.has(id)))
      throw badRequest('one of the ids is not in the list of revived credentials; nothing was revoked');
    const chosen = [...findings.revived].filter(([id]) => fields.all || ids.has(id)).map(([, one]) => one);
    const { outcomes, headers } = await mendEach(core, chosen, async (tx, { findIn, mark }) => {
      const found = await findIn(tx);
      if (found?.changedSince && fields.all) return { result: 'skipped', reason: CHANGED };
      await found?.revoke();
      if (mark !== undefined) putMark(tx, mark);
      return { result: 'revoked', reason: '' };
    });
    const revoked = outcomes.filter(({ result }) => result === 'revoked').length;
    if (revoked > 0)
      core.replication.history.record(
        'revived-revoked',
        'info',
        `An operator revoked revived credentials: ${revoked}.`,
      );
    const results = await mapInTurns(outcomes, paceOf(core.env), ({ item, ...outcome }) => ({
      ...item.shown,
      ...outcome,
    }));
    return { data: { results, revoked, ...completeness(findings) }, headers };
  },
});
