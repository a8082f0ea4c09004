/**
 * Readiness checks for a secondary: its connection to the primary, its epoch, its lag, and whether the Merkle roots match. This
 * file does no I/O.
 */

import { EPOCH, EQUALITY, LAG, LINK } from '@holdfast/api/checks';
import { DETACH_COPY } from '@holdfast/api/conditions/shared-advice';
import type { Check } from '@holdfast/api/failover';
import { lagUnknownSince, missingRecords } from '../../dr/facts/outlook.ts';
import { isPrimaryReachable, servingClusterOf, silentMs } from '../../dr/facts/serving.ts';
import { durationText, utc, walEntries } from '../../skeleton/words.ts';
import { type DrSnapshot, isFencedCopy } from '../facts/snapshot.ts';
import { clusterNameOf, nameAndAddressOf } from '../facts/words.ts';
import { sourceChecks } from './source-checks.ts';

const LAG_MS_MAX = 5000;
/** Merkle roots are compared every second while the link is up. */
const COMPARISON_AGE_MS_MAX = 60_000;
const FOLLOW = 'Run "holdfast operator dr follow" on this cluster.';
const REJECTED =
  'The primary is up but rejects this cluster. Run "holdfast operator dr follow" with a new activation token.';
const UNREACHABLE =
  'If the primary is lost, run "holdfast operator dr failover". Otherwise repair the route to its cluster port.';
/** The remedy for each kind of refusal by the primary. */
const LINK_REMEDIES = {
  busy: 'The primary is up but cannot serve this cluster now. Remove the cause that the error names.',
  rejected: REJECTED,
  revoked: REJECTED,
  replaced: UNREACHABLE,
};

export function secondaryChecks(facts: DrSnapshot): readonly Check[] {
  if (facts.view.source !== undefined) return sourceChecks(facts.view.source, facts.now);
  if (isFencedCopy(facts)) {
    const reason = `This cluster is a restored copy, and was fenced because ${clusterNameOf(servingClusterOf(facts))} served.`;
    return [EPOCH.stop(reason, DETACH_COPY)];
  }
  return [linkCheck(facts), epochCheck(facts), lagCheck(facts), equalityCheck(facts)];
}

/** A lost connection only warns, because that is exactly when a failover is needed. */
function linkCheck(facts: DrSnapshot): Check {
  const { row, view, role, now } = facts;
  const link = row.mode === 'secondary' || row.mode === 'bootstrapping' ? row.link : undefined;
  if (link === undefined || role === 'replaced')
    return LINK.warn('This cluster does not follow an active primary.', FOLLOW);
  const primary = link.primaryClusterName || 'the primary';
  if (isPrimaryReachable(facts)) return LINK.go(`Connected to ${primary}.`);
  const { contact, error } = view;
  if (contact?.sealed)
    return LINK.warn(
      'The primary was demoted.',
      'Promote a DR secondary, then run "holdfast operator dr follow" on the others.',
    );
  const lastContact =
    contact === undefined
      ? `No contact with ${primary} yet.`
      : `Last contact with ${primary} was at ${utc(contact.time, now)}, ${durationText(silentMs(facts) ?? 0)} ago, from ${contact.address ?? link.primaryAddress}.`;
  const remedy = view.refused ? LINK_REMEDIES[view.refused] : UNREACHABLE;
  return LINK.warn(error === undefined ? lastContact : `${lastContact} Last error: ${error}.`, remedy);
}

function epochCheck(facts: DrSnapshot): Check {
  const { role, ledger, view } = facts;
  const mine = ledger.head().epoch.counter;
  if (role === 'fenced' || role === 'replaced') {
    const serving = servingClusterOf(facts);
    const reason =
      serving === undefined
        ? 'Another cluster holds WAL entries that this one has lost.'
        : `${nameAndAddressOf(serving)} took over in epoch ${serving.epoch}, and its writes are missing here.`;
    return EPOCH.stop(reason, FOLLOW);
  }
  const theirs = view.contact?.head.epoch.counter ?? mine;
  if (theirs <= mine) return EPOCH.go(`Epoch ${mine} is the latest known to this cluster.`);
  const reason = `The data is of epoch ${mine}, and ${clusterNameOf(servingClusterOf(facts))} writes in epoch ${theirs}.`;
  return EPOCH.warn(reason, 'Wait until this cluster has caught up.');
}

function lagCheck(facts: DrSnapshot): Check {
  const { role, view, monotonic } = facts;
  if (role === 'syncing' || role === 'bootstrapping') {
    return LAG.stop(
      'The data is incomplete until the synchronization ends.',
      'Wait for it, or choose another DR secondary.',
    );
  }
  const records = missingRecords(facts);
  if (records === undefined) {
    const cause = view.contact
      ? "this cluster lacks its primary's epoch"
      : 'no primary has reported its last WAL index';
    return LAG.warn(`The lag is unknown: ${cause}.`, FOLLOW);
  }
  const ageMs = view.fresh && monotonic - view.fresh.monotonic;
  const later = `${ageMs === undefined ? 'Later writes' : `Writes of the last ${durationText(ageMs)}`} may be missing.`;
  const choose =
    'With several DR secondaries, choose the one with the highest WAL index: "holdfast operator dr serving".';
  const since = lagUnknownSince(facts);
  if (since !== undefined) {
    const least = records === 0 ? '' : ` At least ${walEntries(records)} did not arrive.`;
    return LAG.warn(`The lag is unknown since ${utc(since, facts.now)}.${least} ${later}`, choose);
  }
  const behind = `This cluster is ${walEntries(records)} behind`;
  const current = view.contact?.sealed ? records === 0 : ageMs !== undefined && ageMs <= LAG_MS_MAX;
  if (current) return LAG.go(`${behind}.`);
  const remedy = isPrimaryReachable(facts)
    ? 'Check the network bandwidth and the disk of this host.'
    : choose;
  return LAG.warn(`${behind} the last known WAL index. ${later}`, remedy);
}

function equalityCheck({ view, now, ledger, role }: DrSnapshot): Check {
  const equal = role === 'syncing' ? undefined : view.contact?.equal;
  const remedy = 'Merkle roots are compared automatically once this cluster has caught up.';
  if (equal === undefined)
    return EQUALITY.warn('The data has not been verified against a primary yet.', remedy);
  const reason = `The Merkle roots of both clusters matched at ${utc(equal.time, now)}, at index ${equal.index}.`;
  const holds = equal.index === ledger.head().index || now - equal.time <= COMPARISON_AGE_MS_MAX;
  return holds ? EQUALITY.go(reason) : EQUALITY.warn(reason, remedy);
}
