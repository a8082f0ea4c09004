/** Typed reads of responses that `@holdfast/api` declares. The server that sends them also served this page, so the types match. */

import type { Endpoint } from '@holdfast/api';
import { useEffect } from 'react';
import type { ApiResponse } from './call.ts';
import type { FieldValues } from './endpoint-request.ts';
import { type ReadOptions, type ReadResult, useRead } from './use-read.ts';

export function dataOf<T>(answer: ApiResponse): T {
  return answer.data as T;
}

export function useTypedRead<T>(
  endpoint: Endpoint,
  values: FieldValues = {},
  options: ReadOptions = {},
): ReadResult & { readonly data: T | undefined } {
  const reading = useRead(endpoint, values, options);
  return { ...reading, data: reading.answer && dataOf<T>(reading.answer) };
}

/** Polls while long-running work is in progress. A read with a token writes an audit entry, so an idle page does not poll. */
export function usePollWhile(isRunning: boolean, { again, answer, error }: ReadResult): void {
  // biome-ignore lint/correctness/useExhaustiveDependencies: each answer or failure begins the next pause
  useEffect(() => {
    const timer = isRunning ? setTimeout(again, 700) : undefined;
    return () => clearTimeout(timer);
  }, [isRunning, again, answer, error]);
}
