/**
 * Converts the journal of hook events to the deliveries that the hook status and the DR workflow reports show. This file does no
 * I/O.
 */
import type { HookDelivery } from '@holdfast/api/hooks';
import { timeOrNull } from '../../skeleton/words.ts';
import type { HookJournalEntry } from './journal.ts';

/**
 * The time span of one DR workflow run, in ms since 1970. `until` is the start of the next run. `epochId` is set if the run
 * promoted this cluster.
 */
type Span = {
  readonly started: number;
  readonly until: number | undefined;
  readonly epochId: string | undefined;
};

export function deliveriesOf(entries: readonly HookJournalEntry[]): readonly HookDelivery[] {
  return entries.flatMap(({ type, epoch, sequence, deliveries }) =>
    deliveries.map(({ lastAttempt, ...delivery }) => ({
      ...delivery,
      event: type,
      epoch,
      sequence,
      last_attempt: timeOrNull(lastAttempt),
    })),
  );
}

/** Returns the events of a run: the promotion that opened `epochId`, or else those that led to a rejoin. */
export function entriesOfRun(
  entries: readonly HookJournalEntry[],
  { started, until, epochId }: Span,
): readonly HookJournalEntry[] {
  if (epochId !== undefined)
    return entries.filter((one) => one.type === 'dr.promote' && one.epochId === epochId);
  const during = entries.filter(
    ({ kind, role, time }) =>
      kind === 'dr' && role === 'secondary' && time >= started && time <= (until ?? time),
  );
  return during.slice(0, during.findIndex(({ type }) => type === 'dr.follow') + 1);
}
