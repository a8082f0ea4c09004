/**
 * Predicts the outcome of promoting this cluster now: which cluster it fences, and what would be missing. Pure. The head is the
 * position of the newest WAL entry, and `contact.sealed` means that the primary was demoted and has announced its last head. The
 * role `replaced` is a secondary that knows of a promoted cluster and does not follow it yet.
 */

import { durableIndex } from '../../../storage/ledger/inbox/durable-index.ts';
import type { Head, Ledger } from '../../../storage/ledger/ledger.ts';
import { durationText, utc, walEntries } from '../../skeleton/words.ts';
import { decide, isAllowed, type Refused, type Role } from '../role.ts';
import type { SecondaryView } from '../secondary/view.ts';
import { SOURCE_TEXT } from '../source/texts.ts';
import { clusterLabel, isPrimaryReachable, type ServingCluster } from './serving.ts';

/** The predicted effect of a promotion. */
export type Outlook = {
  readonly possible: 'yes' | 'force' | 'no';
  readonly reason: string | undefined;
  /** The cluster that stops serving as soon as it learns of the promotion. */
  readonly stops: ServingCluster | undefined;
  /** WAL entries that the primary announced and that are not on this disk. Undefined when unknown. */
  readonly missingRecords: number | undefined;
  /** The last contact with a primary that is unreachable now. `missingRecords` is then only a lower bound. */
  readonly unknownSince: string | undefined;
  /** Writes acknowledged in this period may be missing. Undefined when unknown. */
  readonly missingMs: number | undefined;
  /** When the cluster in `stops` took over from this one. This cluster has none of the writes since then. */
  readonly tookOver: number | undefined;
  /** The primary was demoted, and everything it wrote is here. */
  readonly losesNothing: boolean;
  /** This is a warm standby. Its data comes from snapshots of a Vault or OpenBao cluster, which a promotion does not stop. */
  readonly isWarmStandby?: true;
};

export type OutlookFacts = {
  readonly role: Role;
  readonly ledger: Pick<Ledger, 'head' | 'inbox'>;
  readonly view: SecondaryView;
  readonly serving: ServingCluster | undefined;
  readonly now: number;
  readonly monotonic: number;
  /** Why this cluster would serve no request after a promotion, although its role allows one. */
  readonly blocked?: string | undefined;
};

/** Predicts the effect of promoting this cluster now. */
export function promotionOutlook(facts: OutlookFacts): Outlook {
  const { role, serving } = facts;
  const decision = decide(role, 'promote');
  const refused = isAllowed(decision) ? undefined : decision;
  const { source } = facts.view;
  const blocked = source?.serves && serving ? SOURCE_TEXT.serves(serving.apiAddress) : facts.blocked;
  const reason = refused?.text ?? blocked;
  const since = lagUnknownSince(facts);
  return {
    possible: possibilityOf(refused, blocked),
    reason,
    stops: serving,
    missingRecords: missingRecords(facts),
    unknownSince: since === undefined ? undefined : utc(since, facts.now),
    missingMs: missingMs(facts),
    tookOver: role === 'replaced' ? serving?.since : undefined,
    losesNothing: losesNothing(facts),
    ...(source && { stops: undefined, isWarmStandby: true }),
  };
}

function possibilityOf(refused: Refused | undefined, blocked: string | undefined): Outlook['possible'] {
  if (refused === undefined) return blocked === undefined ? 'yes' : 'force';
  return refused.forcible === undefined ? 'no' : 'force';
}

/**
 * Counts the announced WAL entries that this cluster lacks. Undefined during a partial or initial sync and on a replaced cluster,
 * where the WAL index does not show what is missing.
 */
export function missingRecords({ role, ledger, view }: Pick<OutlookFacts, 'role' | 'ledger' | 'view'>) {
  if (role === 'syncing' || role === 'bootstrapping' || role === 'replaced') return undefined;
  const announced = announcedHead(view);
  if (announced === undefined) return undefined;
  const missing = announced.index - durableIndex(ledger);
  // Until this cluster has the WAL entry that opened the primary's later epoch, its own index may belong to a diverged history.
  const lacksEpoch = announced.epoch.counter > ledger.head().epoch.counter && !unappliedRecords({ ledger });
  return lacksEpoch && (missing <= 0 || view.state !== 'stream-wals') ? undefined : Math.max(0, missing);
}

/** Returns the head that the primary last announced. The source of a warm standby announces none. */
export function announcedHead({ contact, source }: SecondaryView): Head | undefined {
  return source === undefined ? contact?.head : undefined;
}

type LagFacts = Pick<OutlookFacts, 'role' | 'ledger' | 'view' | 'now' | 'monotonic'>;

/** The current lag of the applied data. Also undefined while the primary is unreachable, because it may still be writing. */
export function lagRecords(facts: LagFacts): number | undefined {
  const missing = lagUnknownSince(facts) === undefined ? missingRecords(facts) : undefined;
  return missing === undefined ? undefined : missing + unappliedRecords(facts);
}

/** WAL entries that are on this disk and wait to be applied. A promotion applies them first. */
export function unappliedRecords({ ledger }: Pick<OutlookFacts, 'ledger'>): number {
  return durableIndex(ledger) - ledger.head().index;
}

/**
 * Returns the time of the last contact with a primary that is now unreachable, in ms since 1970. This excludes a demoted primary,
 * which has reported its last WAL entry.
 */
export function lagUnknownSince(facts: LagFacts): number | undefined {
  const { contact } = facts.view;
  return contact?.sealed === true || isPrimaryReachable(facts) ? undefined : contact?.time;
}

function missingMs({ role, serving, view, now, monotonic }: OutlookFacts): number | undefined {
  if (role === 'replaced') return serving?.since === undefined ? undefined : Math.max(0, now - serving.since);
  if (view.contact?.sealed === true) return 0;
  return view.fresh === undefined ? undefined : Math.max(0, monotonic - view.fresh.monotonic);
}

function losesNothing({ role, ledger, view }: OutlookFacts): boolean {
  const { contact } = view;
  const { index, root } = ledger.head();
  return (
    (role === 'secondary' || role === 'idle') &&
    contact?.sealed === true &&
    contact.head.index === index &&
    contact.head.root === root
  );
}

/** Summarizes the outlook for the operator who decides on a promotion. */
export function outlookSummary(outlook: Outlook): string {
  return [outlook.isWarmStandby ? SOURCE_TEXT.limits : stopsText(outlook.stops), lossText(outlook)].join(' ');
}

function stopsText(stops: ServingCluster | undefined): string {
  if (stops === undefined) return 'This cluster knows of no active DR primary at the moment.';
  const who = clusterLabel(stops);
  if (stops.silentMs === undefined) return `${who} stops serving as soon as it learns of the promotion.`;
  const heard = `was last seen ${durationText(stops.silentMs)} ago`;
  return stops.silent !== true
    ? `${who} ${heard}: it stops serving as soon as it learns of the promotion.`
    : `${who} ${heard}. If it is still serving clients, it stops only when the promotion reaches it, and never if it has left the replication set or revoked this cluster.`;
}

/** Describes the writes that the promotion would lose. */
export function lossText(
  { tookOver, missingRecords: records, missingMs: ms, losesNothing, unknownSince, isWarmStandby }: Outlook,
  primary = 'the primary',
): string {
  if (losesNothing) return 'Nothing is lost: the primary was demoted, and everything it wrote is here.';
  if (tookOver !== undefined) return `Every write made there since ${utc(tookOver)} is missing here.`;
  if (isWarmStandby && ms !== undefined)
    return `Writes since the last snapshot, ${durationText(ms)} ago, are missing.`;
  if (records === undefined) return 'The number of missing writes is unknown.';
  const known =
    records === 0
      ? `All WAL entries reported by ${primary} were replicated`
      : `${walEntries(records)} reported by ${primary} ${records === 1 ? 'was' : 'were'} not replicated`;
  if (unknownSince !== undefined) {
    const later =
      ms === undefined ? 'later writes' : `writes that it acknowledged in the last ${durationText(ms)}`;
    return `The data loss is unknown: the last contact was at ${unknownSince}. ${known}; ${later} may be missing.`;
  }
  return ms === undefined || ms === 0
    ? `${known}.`
    : `${known}; writes that it acknowledged in the last ${durationText(ms)} may be missing.`;
}
