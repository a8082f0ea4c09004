/** Derives why a namespace cannot be used from the result of any read in it. Pure. */
import { messageOf } from '@holdfast/api/values';
import { hasStatus } from './server-error.ts';
import type { ReadResult } from './use-read.ts';

export function namespaceProblem({ error }: Pick<ReadResult, 'error'>): 'unknown' | 'locked' | undefined {
  if (hasStatus(error, 503) && messageOf(error).includes('has been locked')) return 'locked';
  return hasStatus(error, 404) ? 'unknown' : undefined;
}
