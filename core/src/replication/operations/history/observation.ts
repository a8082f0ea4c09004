/** One sample of the running role: everything that the history compares and measures. Pure. */

import { LINK_SILENCE_MS_MAX } from '../../../base/limits.ts';
import { lagRecords } from '../../dr/facts/outlook.ts';
import { clusterLabel, servingClusterOf, silentMs } from '../../dr/facts/serving.ts';
import type { SessionView } from '../../dr/primary/session-view.ts';
import type { Role } from '../../dr/role.ts';
import type { SourceView } from '../../dr/source/follower.ts';
import { lagSeconds, shownSeconds } from '../facts/lag.ts';
import type { DrSnapshot } from '../facts/snapshot.ts';
import type { Sample } from './history.ts';
import type { LagPoint } from './lag.ts';

export type Observation = Sample & {
  readonly role: Role;
  readonly epoch: number;
  /** The active primary, as messages name it. */
  readonly serving: string | undefined;
  /** Undefined on a cluster that follows no primary. */
  readonly primary: 'connecting' | 'connected' | 'unreachable' | 'demoted' | undefined;
  readonly strandedSets: number;
  readonly source?: SourceView | undefined;
};

export function observationOf(facts: DrSnapshot): Observation {
  const serving = servingClusterOf(facts);
  const primary = primaryOf(facts);
  const lags = facts.role === 'primary' ? facts.sessions.map((session) => lagOf(session, facts)) : [];
  return {
    role: facts.role,
    epoch: facts.ledger.head().epoch.counter,
    serving: serving && clusterLabel(serving),
    primary,
    strandedSets: facts.stranded.sets,
    source: facts.view.source,
    secondaries: lags.filter(({ connected }) => connected).map(({ standby }) => standby),
    lags: primary === undefined ? lags : ownLag(facts, primary === 'connected'),
  };
}

function primaryOf(facts: DrSnapshot): Observation['primary'] {
  const { row, view } = facts;
  if (view.source?.applied !== undefined) {
    const { serves } = view.source;
    return serves === undefined ? 'connecting' : serves ? 'connected' : 'unreachable';
  }
  if (row.mode !== 'secondary' || row.link === undefined) return undefined;
  if (view.contact?.sealed === true) return 'demoted';
  if (view.connection !== 'ready' && view.heardMonotonic === undefined && view.error === undefined)
    return 'connecting';
  return view.connection === 'ready' && (silentMs(facts) ?? 0) <= LINK_SILENCE_MS_MAX
    ? 'connected'
    : 'unreachable';
}

function ownLag(facts: DrSnapshot, connected: boolean): readonly LagPoint[] {
  const seconds = lagSeconds(facts);
  // A new secondary has no lag before the first heartbeat.
  if (seconds === null && !connected) return [];
  const records = connected ? (lagRecords(facts) ?? null) : null;
  return [
    { time: facts.now, standby: facts.self.clusterName ?? facts.self.clusterId, seconds, records, connected },
  ];
}

function lagOf(session: SessionView, { ledger, now, monotonic }: DrSnapshot): LagPoint {
  const silence = monotonic - session.lastHeardMonotonic;
  const records = session.applied === undefined ? null : Math.max(0, ledger.head().index - session.applied);
  const behindMs = records === 0 ? 0 : Math.max(0, session.canaryAgeMs + session.clockSkewMs) + silence;
  return {
    time: now,
    standby: session.id,
    seconds: records === null ? null : shownSeconds(behindMs),
    records,
    connected: session.connected && silence <= LINK_SILENCE_MS_MAX,
  };
}
