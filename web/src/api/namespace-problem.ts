/** Derives why a namespace cannot be used from the result of any read in it. Pure. */
import { ServerError } from './server-error.ts';
import type { ReadResult } from './use-read.ts';

export function namespaceProblem({
  answer,
  error,
}: Pick<ReadResult, 'answer' | 'error'>): 'unknown' | 'locked' | undefined {
  if (error instanceof ServerError && error.status === 503 && error.message.includes('has been locked'))
    return 'locked';
  if (error instanceof ServerError && error.status === 404) return 'unknown';
  // A cluster that never had a namespace ignores the header, responds from the root namespace, and adds this warning.
  return answer?.warnings.some((warning) => /^Namespace ".*" was ignored/.test(warning))
    ? 'unknown'
    : undefined;
}
