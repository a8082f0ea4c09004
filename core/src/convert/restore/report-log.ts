/** Writes a conversion report to the server log, so that it survives even if it cannot be stored. */
import type { ConversionReport } from '@holdfast/api/conversion-report';
import type { Log } from '../../base/env.ts';
import { pathsOf } from './texts.ts';

export function logReport(
  log: Log,
  { product, converted, mounts, blockers, notes, exclusions, closed }: ConversionReport,
): void {
  log.write('info', 'read the snapshot', { product, converted, blockers: blockers.length });
  for (const mount of mounts) log.write('info', 'read a mount', mount);
  for (const exclusion of exclusions) log.write('info', 'excluded', exclusion);
  for (const note of notes)
    log.write('info', 'differs from the source', { paths: pathsOf(note), reason: note.text });
  for (const one of closed?.findings ?? [])
    log.write('warn', 'kept closed', { paths: pathsOf(one), reason: one.text });
  for (const one of blockers)
    log.write('warn', 'cannot be converted', { paths: pathsOf(one), reason: one.text });
}
