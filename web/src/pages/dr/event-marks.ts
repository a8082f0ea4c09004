/** Converts the server's replication events into markers for the lag chart. Pure. */
import type { Events } from '@holdfast/api/history';
import type { Mark } from '../../components/plot.tsx';

/** Labels by kind of event. Any other kind, such as `backup-failed`, is labelled with its own name. */
const LABELS: ReadonlyMap<string, string> = new Map([
  ['started', 'Node active'],
  ['promoted', 'Promotion'],
  ['demoted', 'Demotion'],
  ['replaced', 'Primary replaced'],
  ['copying', 'Initial sync'],
  ['synchronizing', 'Merkle sync'],
  ['synchronized', 'Sync finished'],
  ['following', 'Following'],
  ['primary-heard', 'Link up'],
  ['primary-silent', 'Link down'],
  ['secondary-connected', 'Link up'],
  ['secondary-silent', 'Link down'],
  ['source-stopped', 'Updates stopped'],
  ['source-resumed', 'Updates resumed'],
  ['source-changed', 'Settings changed'],
  ['stranded', 'Writes stranded'],
  ['verdict-changed', 'Readiness changed'],
]);

export function eventMarks(events: Events | undefined): readonly Mark[] {
  return (events?.events ?? []).map(({ time, kind, level, text }) => ({
    time: Date.parse(time),
    level,
    label: LABELS.get(kind) ?? kind.charAt(0).toUpperCase() + kind.slice(1).replaceAll('-', ' '),
    text,
  }));
}
