/**
 * Samples this cluster's performance replication role for the event history, and derives events from the difference between two
 * samples.
 */
import { promotedText } from '../../performance/fencing/newer-primary.ts';
import { lagMsOf } from '../../performance/primary/change-sender.ts';
import type { PerformanceRoleMachine } from '../../performance/role-machine.ts';
import type { PerformanceSecondaryRole } from '../../performance/secondary/secondary-role.ts';
import { shownSeconds } from '../facts/lag.ts';
import type { Change } from '../history/events.ts';
import type { Sample } from '../history/history.ts';

export type Observation = Sample & {
  /** `dormant`: no role has started since the unseal, as on a DR secondary. `idle`: a secondary that follows no primary. */
  readonly role: 'dormant' | 'disabled' | 'bootstrapping' | 'primary' | 'secondary' | 'idle' | 'fenced';
  /** The name of the primary that this secondary is connected to. */
  readonly primary: string | undefined;
  /** Whether the shared data is incomplete because a Merkle sync has not finished. */
  readonly isPartial: boolean;
  /** Describes the promotion that replaced the primary, if this cluster knows of one. */
  readonly replaced: string | undefined;
};

const NOTHING = {
  secondaries: [],
  primary: undefined,
  isPartial: false,
  replaced: undefined,
  lags: [],
} as const;
export const DORMANT: Observation = { role: 'dormant', ...NOTHING };

/** Samples the role. During a role change it repeats the `last` sample. */
export function observe(roles: PerformanceRoleMachine, last: Observation): Observation {
  if (!roles.isStarted()) return { ...last, lags: [] };
  const role = roles.running();
  const time = roles.deps.env.clock.now();
  if (role === undefined) return { role: 'disabled', ...NOTHING };
  if (role.kind === 'bootstrapping') return { role: role.kind, ...NOTHING };
  if (role.kind === 'secondary')
    return observeSecondary(role, roles.deps.identity('').clusterName ?? '', time);
  const lags = role.server.sessions.views().map((session) => ({
    time,
    standby: session.hello.secondaryId,
    seconds: shownSeconds(lagMsOf(session, time)),
    records: null,
    connected: session.connected,
  }));
  const secondaries = lags.filter(({ connected }) => connected).map(({ standby }) => standby);
  return { role: 'primary', ...NOTHING, secondaries, lags };
}

export function changesBetween(before: Observation, now: Observation): readonly Change[] {
  const changes: Change[] = [];
  if (now.role !== before.role) changes.push(...roleChangeEvents(before, now));
  else if (now.replaced !== undefined && before.replaced === undefined)
    changes.push(['replaced', 'error', `The primary was replaced: ${now.replaced}.`]);
  const was = now.role === before.role ? before.primary : undefined;
  if (now.primary !== undefined && now.primary !== was)
    changes.push(['primary-heard', 'info', `Connected to the primary ${now.primary}.`]);
  if (was !== undefined && now.primary !== was)
    changes.push(['primary-silent', 'error', `The connection to the primary ${was} was lost.`]);
  if (now.isPartial && !before.isPartial)
    changes.push([
      'synchronizing',
      'warn',
      'Merkle sync started. The shared data here is not served meanwhile.',
    ]);
  if (before.isPartial && !now.isPartial && now.role === 'secondary')
    changes.push(['synchronized', 'info', 'Merkle sync finished: the Merkle roots match.']);
  return changes;
}

function observeSecondary(role: PerformanceSecondaryRole, standby: string, time: number): Observation {
  const { follower, row } = role;
  const newer = role.newerPrimary();
  const primary = follower?.session?.connected.welcome.clusterName;
  const seconds = shownSeconds(role.lagMs());
  const unlinked = row.former !== undefined && newer !== undefined ? 'fenced' : 'idle';
  return {
    role: follower === undefined ? unlinked : 'secondary',
    secondaries: [],
    primary,
    isPartial: role.applier.isPartial,
    replaced: newer && promotedText(newer),
    lags:
      follower && seconds !== null
        ? [{ time, standby, seconds, records: null, connected: primary !== undefined }]
        : [],
  };
}

function roleChangeEvents({ role: before }: Observation, { role, replaced }: Observation): readonly Change[] {
  if (before === 'dormant' && role !== 'fenced')
    return role === 'disabled'
      ? []
      : [['started', 'info', `A node of this cluster became active, in the role ${role}.`]];
  switch (role) {
    case 'dormant':
      return [];
    case 'disabled':
      return [['disabled', 'warn', 'Performance replication was disabled.']];
    case 'bootstrapping':
      return [['copying', 'info', 'Initial sync started.']];
    case 'primary':
      return before === 'disabled'
        ? [['enabled', 'info', 'Performance replication was enabled with this cluster as the primary.']]
        : [['promoted', 'warn', 'This cluster was promoted to performance primary.']];
    case 'secondary':
      return [['following', 'info', 'This cluster follows a performance primary.']];
    case 'idle':
      return [['demoted', 'warn', 'This cluster follows no primary, and accepts no shared writes.']];
    case 'fenced':
      return [['fenced', 'error', `This cluster was fenced: ${replaced}.`]];
  }
}
