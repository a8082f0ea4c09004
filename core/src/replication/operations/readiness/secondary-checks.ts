/**
 * Readiness checks for a secondary: its connection to the primary, its epoch, its lag, and whether the Merkle roots match. This
 * file does no I/O.
 */

import { EPOCH, LAG, LINK, passed } from '@holdfast/api/checks';
import type { Check } from '@holdfast/api/failover';
import { lagUnknownSince, missingRecords } from '../../dr/facts/outlook.ts';
import { isPrimaryReachable, servingClusterOf, silentMs } from '../../dr/facts/serving.ts';
import { walEntries } from '../../skeleton/words.ts';
import { type DrSnapshot, isFencedCopy } from '../facts/snapshot.ts';
import { clusterNameOf } from '../facts/words.ts';
import { finding } from '../findings/table.ts';
import { sourceChecks } from './source-checks.ts';

const LAG_MS_MAX = 5000;
/** Merkle roots are compared every second while the link is up. */
const COMPARISON_AGE_MS_MAX = 60_000;

export function secondaryChecks(facts: DrSnapshot): readonly Check[] {
  if (facts.view.source !== undefined) return sourceChecks(facts.view.source, facts.now);
  if (isFencedCopy(facts))
    return [finding('fenced-copy', { original: clusterNameOf(servingClusterOf(facts)) })];
  return [linkCheck(facts), epochCheck(facts), lagCheck(facts), equalityCheck(facts)];
}

/** A lost connection only warns, because that is exactly when a failover is needed. */
function linkCheck(facts: DrSnapshot): Check {
  const { row, view, role, now } = facts;
  const link = row.mode === 'secondary' || row.mode === 'bootstrapping' ? row.link : undefined;
  if (link === undefined || role === 'replaced') return finding('no-primary');
  const primary = link.primaryClusterName || 'the primary';
  if (isPrimaryReachable(facts)) return LINK.go(`Connected to ${primary}.`);
  if (view.contact?.sealed) return finding('primary-demoted');
  const contact = view.contact && {
    time: view.contact.time,
    silentMs: silentMs(facts) ?? 0,
    address: view.contact.address ?? link.primaryAddress,
  };
  return finding('link-lost', { primary, contact, error: view.error, refused: view.refused, now });
}

function epochCheck(facts: DrSnapshot): Check {
  const { role, ledger, view } = facts;
  const mine = ledger.head().epoch.counter;
  if (role === 'fenced' || role === 'replaced') {
    const serving = servingClusterOf(facts);
    return serving === undefined ? finding('entries-lost') : finding('replaced', serving);
  }
  const theirs = view.contact?.head.epoch.counter ?? mine;
  if (theirs <= mine) return EPOCH.go(`Epoch ${mine} is the latest known to this cluster.`);
  return finding('older-epoch', { primary: clusterNameOf(servingClusterOf(facts)), mine, theirs });
}

function lagCheck(facts: DrSnapshot): Check {
  const { role, view, monotonic, now } = facts;
  if (role === 'syncing' || role === 'bootstrapping') return finding('syncing');
  const records = missingRecords(facts);
  if (records === undefined) return finding('lag-unknown', { hasContact: view.contact !== undefined });
  const ageMs = view.fresh && monotonic - view.fresh.monotonic;
  const since = lagUnknownSince(facts);
  if (since !== undefined) return finding('lag-unknown-since', { records, ageMs, since, now });
  const current = view.contact?.sealed ? records === 0 : ageMs !== undefined && ageMs <= LAG_MS_MAX;
  if (current) return LAG.go(`This cluster is ${walEntries(records)} behind.`);
  return finding('behind', { records, ageMs, isConnected: isPrimaryReachable(facts) });
}

function equalityCheck({ view, now, ledger, role }: DrSnapshot): Check {
  const equal = role === 'syncing' ? undefined : view.contact?.equal;
  if (equal === undefined) return finding('never-compared');
  const old = finding('comparison-old', { ...equal, now });
  const holds = equal.index === ledger.head().index || now - equal.time <= COMPARISON_AGE_MS_MAX;
  return holds ? passed(old) : old;
}
