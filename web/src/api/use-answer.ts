/** Answers whose types `@holdfast/api` has. The server that gives them also served this page, so the types hold. */

import type { Endpoint } from '@holdfast/api';
import { useEffect } from 'react';
import type { Answer } from './call.ts';
import type { FieldValues } from './endpoint-request.ts';
import { type Reading, type ReadOptions, useRead } from './use-read.ts';

export function dataOf<T>(answer: Answer): T {
  return answer.data as T;
}

export function useAnswer<T>(
  endpoint: Endpoint,
  values: FieldValues = {},
  options: ReadOptions = {},
): Reading & { readonly data: T | undefined } {
  const reading = useRead(endpoint, values, options);
  return { ...reading, data: reading.answer && dataOf<T>(reading.answer) };
}

/** Follows long work closely. A reading with a token leaves an audit line, so an idle page asks no more. */
export function useAgainWhile(isRunning: boolean, { again, answer, error }: Reading): void {
  // biome-ignore lint/correctness/useExhaustiveDependencies: each answer or failure begins the next pause
  useEffect(() => {
    const timer = isRunning ? setTimeout(again, 700) : undefined;
    return () => clearTimeout(timer);
  }, [isRunning, again, answer, error]);
}
