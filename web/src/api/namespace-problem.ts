/** Derives why a namespace cannot be used from the result of any read in it. Pure. */
import { ServerError } from './server-error.ts';
import type { ReadResult } from './use-read.ts';

export function namespaceProblem({ error }: Pick<ReadResult, 'error'>): 'unknown' | 'locked' | undefined {
  if (error instanceof ServerError && error.status === 503 && error.message.includes('has been locked'))
    return 'locked';
  return error instanceof ServerError && error.status === 404 ? 'unknown' : undefined;
}
