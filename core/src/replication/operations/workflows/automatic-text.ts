/**
 * Builds the extra report text of an automatic failover: why and when it happened, and the most data that it can have lost. A
 * `Claim` records how the secondary claimed the primary role at the witness. This file does no I/O.
 */

import type { AutomaticFailover } from '@holdfast/api/auto-failover';
import { rfc3339 } from '../../../base/time.ts';
import type { Claim } from '../../dr/witness/view.ts';
import { durationText, utc } from '../../skeleton/words.ts';
import { clusterNameOf } from '../facts/words.ts';
import type { WorkflowRun } from './journal.ts';

export function automaticFailoverOf(run: WorkflowRun, claim: Claim): AutomaticFailover {
  return {
    reason: causeOf(run, claim),
    delay: claim.delayMs / 1000,
    max_loss: claim.maxLossMs / 1000,
    timeline: timelineOf(run, claim).map(([time, text]) => ({ time: rfc3339(time), text })),
  };
}

/** Returns the label and text rows that the plain-text report shows for an automatic failover. */
export function automaticRows(run: WorkflowRun, claim: Claim): readonly (readonly string[])[] {
  const bound =
    claim.maxLossMs === 0
      ? 'No acknowledged write is lost (max_loss is 0).'
      : `The acknowledged writes of at most ${durationText(claim.maxLossMs)} (max_loss), and no key material. Credentials that were revoked in that time may be valid again.`;
  return [
    ['Cause', causeOf(run, claim)],
    ...(run.promotion ? [['Loss bound', bound]] : []),
    ...timelineOf(run, claim).map(([time, text], at) => [
      at === 0 ? 'Timeline' : '',
      `${utc(time)}  ${text}`,
    ]),
  ];
}

function causeOf({ self, other }: WorkflowRun, { delayMs, isUnfit }: Claim): string {
  if (isUnfit) return `No node of ${clusterNameOf(other)} could serve clients for ${durationText(delayMs)}.`;
  return `${clusterNameOf(other)} renewed its write lease neither with ${clusterNameOf(self)} nor at the witness for ${durationText(delayMs)}.`;
}

function timelineOf(
  run: WorkflowRun,
  { lastGrant, claimed, isUnfit }: Claim,
): readonly (readonly [number, string])[] {
  const [self, other] = [clusterNameOf(run.self), clusterNameOf(run.other)];
  const { promotion } = run;
  return [
    [
      lastGrant,
      isUnfit ? `${self} last granted the write lease to ${other}.` : `Last heartbeat of ${other}.`,
    ],
    [claimed, `${self} claimed the primary role at the witness.`],
    ...(promotion
      ? [[promotion.time, `${self} was promoted, in epoch ${promotion.epoch.counter}.`] as const]
      : []),
  ];
}
