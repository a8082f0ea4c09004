/**
 * Derives the events of the DR history by comparing two samples (observations) of the cluster's state, so that no command has to
 * report a change of role or link. Pure. Each event is a kind, a level and a text. The source is the Vault or OpenBao cluster of
 * a warm standby, and a cut-over is a planned switchover from it.
 */
import { sourceStatusText } from '../facts/source.ts';
import type { Change } from './events.ts';
import type { Observation } from './observation.ts';

/** Returns the event for the first sample after a node became active. */
export function atStart({ role }: Observation): readonly Change[] {
  return role === 'disabled' ? [] : [['started', 'info', 'A node of this cluster became active.']];
}

export function changesBetween(before: Observation, now: Observation): readonly Change[] {
  const changes: Change[] = [];
  if (now.role !== before.role) changes.push(roleChangeEvent(before, now));
  changes.push(...primaryChangeEvents(before, now), ...sourceChangeEvents(before, now));
  if (now.strandedSets > before.strandedSets) {
    changes.push(['stranded', 'warn', 'Writes that the primary lacks were saved as a stranded set.']);
  }
  return changes;
}

function roleChangeEvent(
  before: Observation,
  { role, epoch, serving = 'another cluster' }: Observation,
): Change {
  switch (role) {
    case 'disabled':
      return ['disabled', 'warn', 'DR replication was disabled.'];
    case 'primary':
      return before.role === 'disabled'
        ? ['enabled', 'info', 'DR replication was enabled with this cluster as the primary.']
        : ['promoted', 'warn', `This cluster was promoted to primary in epoch ${epoch}.`];
    case 'fenced':
      return ['fenced', 'error', `This cluster was fenced: ${serving} took over.`];
    case 'idle':
      return ['demoted', 'warn', 'This cluster was demoted and follows no primary.'];
    case 'replaced':
      return ['replaced', 'warn', `This cluster must rejoin ${serving}, which is the primary now.`];
    case 'bootstrapping':
      return ['copying', 'info', `Initial sync started from ${serving}.`];
    case 'syncing':
      return ['synchronizing', 'warn', `Merkle sync started from ${serving}.`];
    case 'warm-standby':
      return ['following', 'info', `This cluster is the warm standby of ${serving}.`];
    case 'secondary':
      return ['following', 'info', `This cluster follows ${serving}.`];
  }
}

function sourceChangeEvents({ source: before }: Observation, { source }: Observation): readonly Change[] {
  if (source === undefined || source.state === before?.state || source.state === 'starting') return [];
  if (source.cutOver?.stoppedSince !== undefined) return [];
  if (source.state !== 'following') return [['source-stopped', 'warn', sourceStatusText(source).summary]];
  const hadStopped = before?.applied !== undefined && before.state !== 'starting';
  return hadStopped ? [['source-resumed', 'info', 'Updates from the source have resumed.']] : [];
}

function primaryChangeEvents(before: Observation, now: Observation): readonly Change[] {
  if (now.primary === before.primary || now.primary === undefined) return [];
  const named = ({ serving }: Observation) =>
    serving === undefined ? 'The primary' : `The ${now.source ? 'source' : 'primary'} ${serving}`;
  if (now.primary === 'connected') return [['primary-heard', 'info', `${named(now)} is connected.`]];
  if (now.primary === 'demoted') return [['primary-demoted', 'warn', `${named(before)} was demoted.`]];
  if (now.source?.cutOver) return [['primary-silent', 'info', `${named(before)} has stopped.`]];
  const wasExpected = before.primary === 'connected' || before.primary === 'connecting';
  return now.primary === 'unreachable' && wasExpected
    ? [['primary-silent', 'error', `${named(before)} is unreachable.`]]
    : [];
}
