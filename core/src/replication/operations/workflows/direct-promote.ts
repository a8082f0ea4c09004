/**
 * Implements Vault's `secondary/promote` endpoint, which promotes without the steps of the `failover` command. It runs only the
 * few checks that Vault has, and is recorded as a failover in the journal of DR operations.
 */
import { CHECKS_THAT_REFUSE_PROMOTE, type Check } from '@holdfast/api/failover';
import { badRequest, Refusal } from '../../../base/refusal.ts';
import type { Response } from '../../../model/logical/request.ts';
import { type Preflight, promote } from '../../dr/commands/promote.ts';
import type { Dr } from '../../dr/dr.ts';
import { TEXT } from '../../dr/texts.ts';
import { otherPrimaryOf, peerOf } from '../facts/peers.ts';
import { drSnapshotOf } from '../facts/snapshot.ts';
import { failuresIn } from '../readiness/check.ts';
import type { ReadinessChecker } from '../readiness/checker.ts';
import { auditFailure } from '../readiness/host-checks.ts';
import { savePromotion } from './journal.ts';

export type DirectPromotion = {
  readonly primaryClusterAddr: string;
  readonly force: boolean;
  readonly withoutWitness?: boolean;
  readonly orderedBy?: string;
  readonly holder?: string | undefined;
};

export function promoteDirectly(
  dr: Dr,
  readiness: ReadinessChecker,
  options: DirectPromotion,
): Promise<Response> {
  const { primaryClusterAddr, force, withoutWitness = false, orderedBy = 'an operator' } = options;
  const preflight = async () => {
    const started = dr.deps.env.clock.now();
    const failure = auditFailure((await readiness.host.probeNow()).audit);
    if (failure !== undefined && !force) throw badRequest(TEXT.noAuditDevice(failure));
    if (dr.deps.barrier.ledger.integrity.isDamaged && !force) throw new Refusal(503, TEXT.promoteDamaged);
    const { checks } = await readiness.current();
    const snapshot = drSnapshotOf(dr);
    const run = {
      started,
      orderedBy,
      holder: options.holder,
      skipped: force ? failuresIn(checks) : [],
      self: peerOf(snapshot.self),
      other: otherPrimaryOf(snapshot),
      from: snapshot.ledger.head().epoch,
    };
    const record: Preflight['record'] = (tx, promotion, contact) =>
      savePromotion(tx, promotion, {
        ...run,
        done: { promote: Math.max(0, Math.round(promotion.time - started)) },
        completeUntil: promotion.forced ? undefined : contact?.complete,
        servedUntil: promotion.source?.requested ?? contact?.time,
      });
    return { warnings: warningsOf(checks, force), record };
  };
  return promote(dr, { primaryClusterAddr, force, withoutWitness, preflight });
}

function warningsOf(checks: readonly Check[], force: boolean): readonly string[] {
  const failed = checks.filter(({ state }) => state === 'stop');
  const skipped = new Set(
    failed.map(({ name }) => name).filter((name) => CHECKS_THAT_REFUSE_PROMOTE.includes(name)),
  );
  return [
    // The command has its own warnings for epoch and lag.
    ...failed
      .filter(({ name }) => name !== 'epoch' && name !== 'lag')
      .map(({ subject, reason, remedy }) => `${subject === '' ? '' : `${subject}: `}${reason} ${remedy}`),
    ...(force && skipped.size > 0 ? [TEXT.forceSkipped([...skipped])] : []),
  ];
}
