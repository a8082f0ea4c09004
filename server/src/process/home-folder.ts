/** The home of the user that runs this process. */
import { homedir } from 'node:os';
import { undefinedOnError } from '@holdfast/api/values';

/**
 * Returns the home folder, or the root folder if there is none: containers run under users without a passwd entry, and services
 * without HOME.
 */
export function homeFolder(environment: Readonly<Record<string, string | undefined>>): string {
  const named = environment['HOME'] ?? '';
  if (named !== '') return named;
  return undefinedOnError(homedir) ?? '/';
}
