/** Whether a primary is protected now: a connected secondary could take over without noticeable loss. Pure. */

import type { ProtectionStatus } from '@holdfast/api/dr-status';
import { LINK_SILENCE_MS_MAX } from '../../../base/limits.ts';
import type { Head, Ledger } from '../../../storage/ledger/ledger.ts';
import { SILENT_MS_MAX } from '../../dr/facts/serving.ts';
import type { SessionView } from '../../dr/primary/session-view.ts';
import type { DrSnapshot } from './snapshot.ts';

/** Unless replication is semi-synchronous, a busy secondary counts as caught up while it lags by at most this much of the primary's writes. */
const BEHIND_MS_MAX = 5000;

export type Protection = {
  readonly known: number;
  readonly connected: number;
  /** Of the connected ones, those that have sent a heartbeat lately. */
  readonly responding: number;
  readonly caughtUp: number;
  /** Semi-synchronous replication has fallen back to asynchronous. */
  readonly hasFallenBack: boolean;
  /** WAL entries that no secondary has confirmed, connected or not. Undefined when none has reported. */
  readonly unconfirmed: number | undefined;
};

/** Counts the known, connected and caught-up secondaries. */
export function protectionOf(
  snapshot: Pick<DrSnapshot, 'sessions' | 'monotonic' | 'semiSynchronous'> & {
    readonly ledger: Pick<Ledger, 'head'>;
  },
  knownSecondaries: readonly string[],
): Protection {
  const { monotonic, semiSynchronous } = snapshot;
  const head = snapshot.ledger.head();
  const sessions = snapshot.sessions.filter(({ id }) => knownSecondaries.includes(id));
  const connected = sessions.filter(
    (session) => session.connected && monotonic - session.lastHeardMonotonic <= LINK_SILENCE_MS_MAX,
  );
  const responding = connected.filter((session) => monotonic - session.lastHeardMonotonic <= SILENT_MS_MAX);
  const lags = sessions.flatMap(({ durable }) =>
    durable === undefined ? [] : [Math.max(0, head.index - durable)],
  );
  return {
    known: knownSecondaries.length,
    connected: connected.length,
    responding: responding.length,
    caughtUp: responding.filter((session) => isCaughtUp(session, head, semiSynchronous)).length,
    hasFallenBack: semiSynchronous?.length === 0,
    unconfirmed: lags.length === 0 ? undefined : Math.min(...lags),
  };
}

/**
 * Whether a secondary has every WAL entry, or every write that waits for it. Under another durability, streaming with little lag is
 * enough. `held` is its newest entry, and `canaryAgeMs` its own measure of the lag.
 */
function isCaughtUp(
  session: SessionView,
  head: Head,
  semiSynchronous: readonly string[] | undefined,
): boolean {
  if (session.durable === undefined) return false;
  if (session.durable >= head.index) return true;
  if (semiSynchronous !== undefined) return semiSynchronous.includes(session.id);
  const { held } = session;
  if (held === undefined) return false;
  // Both times are by the primary's clock. After a long idle period, the first write is far from the previous one.
  const behindMs = head.time - held.time;
  const ageMs = session.canaryAgeMs + session.clockSkewMs;
  return session.phase === 'stream' && Math.min(behindMs, ageMs) <= BEHIND_MS_MAX;
}

export function protectionView(protection: Protection, fenced: boolean): ProtectionStatus {
  const { known, connected, caughtUp, unconfirmed } = protection;
  return {
    protected: !fenced && caughtUp > 0,
    known,
    connected,
    caught_up: caughtUp,
    unconfirmed_records: unconfirmed ?? null,
    reason: fenced ? 'This cluster is fenced, and replicates nothing.' : protectionText(protection),
  };
}

export function protectionText(protection: Protection): string {
  const { known, connected, responding, caughtUp, hasFallenBack, unconfirmed = 0 } = protection;
  if (known === 0)
    return 'No secondary is set up: no cluster is ready to take over until one joins or rejoins.';
  if (connected === 0)
    return 'No secondary is connected: if this cluster is lost now, its unreplicated writes are lost with it.';
  const behind = unconfirmed === 1 ? 'the last WAL entry is' : `the last ${unconfirmed} WAL entries are`;
  if (caughtUp === 0) {
    const missing = unconfirmed === 0 ? '' : `: ${behind} not confirmed`;
    const state = responding === 0 ? 'but not responding' : 'and still catching up';
    const fallback = hasFallenBack ? ' Replication is asynchronous meanwhile.' : '';
    return `${secondariesAre(responding || connected)} connected, ${state}${missing}.${fallback}`;
  }
  const inFlightText = unconfirmed === 0 ? '' : `; ${behind} in flight`;
  return `${secondariesAre(caughtUp)} connected and caught up${inFlightText}.`;
}

function secondariesAre(secondaries: number): string {
  return secondaries === 1 ? '1 secondary is' : `${secondaries} secondaries are`;
}
